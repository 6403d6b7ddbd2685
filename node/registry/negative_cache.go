package registry

import (
	"errors"
	"net/http"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// failedHeadTTL is how long after a HEAD its GET comes.
const failedHeadTTL = 5 * time.Second

// failedHeads are HEADs that waited as long as they may, and nobody had the image. Docker sends a
// GET after each, which need not wait as long again. A person who tries again is a new HEAD.
type failedHeads struct {
	mu   sync.Mutex
	last *cache.LRU[string, failedHead] // by user agent and URI
}

func newFailedHeads() *failedHeads {
	return &failedHeads{last: cache.New[string, failedHead](maxHosts)}
}

type failedHead struct {
	at  time.Time
	err error
}

// lookup gives the error of the HEAD that a request comes after, or nil.
func (v *failedHeads) lookup(req *http.Request, now time.Time) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	key := req.UserAgent() + " " + req.URL.RequestURI()
	was, ok := v.last.Peek(key)
	v.last.Delete(key)
	if !ok || req.Method != http.MethodGet || now.Sub(was.at).Abs() > failedHeadTTL {
		return nil
	}
	return was.err
}

func (v *failedHeads) record(req *http.Request, err error, now time.Time) {
	if req.Method != http.MethodHead || !errors.Is(err, errdefs.ErrTimeout) {
		return
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.last.Set(req.UserAgent()+" "+req.URL.RequestURI(), failedHead{now, err})
}
