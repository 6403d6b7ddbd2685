package registry

import (
	"errors"
	"net/http"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/node/api"
)

// failedHeadTTL is how long a timed-out HEAD's error is reused for the GET that follows it.
const failedHeadTTL = 5 * time.Second

// failedHeads caches manifest HEAD requests that timed out searching for an image. Docker follows each with a GET,
// which can then fail at once. A user's retry starts with a new HEAD, and so searches again.
type failedHeads struct {
	mu   sync.Mutex
	last *lru.LRU[string, failedHead] // the latest failed HEAD request, by user agent and URI
}

func newFailedHeads() *failedHeads {
	return &failedHeads{last: lru.New[string, failedHead](maxHosts)}
}

type failedHead struct {
	at  time.Time
	err error
}

// lookup returns the error of the failed HEAD that preceded this GET, or nil. It consumes the entry.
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
	if req.Method != http.MethodHead || !errors.Is(err, api.ErrTimeout) {
		return
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.last.Set(req.UserAgent()+" "+req.URL.RequestURI(), failedHead{now, err})
}
