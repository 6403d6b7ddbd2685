package cache

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// Two 429s without Retry-After delay a pull by seconds.
func TestBriefRateLimit(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"manifests", "blobs"} {
		t.Run(kind, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				m, app := w.Site(1)[0], w.Registry.Push("org/app:1", 5000)
				var asked atomic.Int32
				w.Registry.Refuse("two requests", http.StatusTooManyRequests, func(req *http.Request) bool {
					return strings.Contains(req.URL.Path, kind) && asked.Add(1) <= 2
				})
				m.Pull(app.Name).WantImage(app).WantWithin(10 * time.Second)
			})
		})
	}
}

// A pull gets the current tag as soon as a long limit has ended.
func TestPullAfterRateLimit(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m, old := w.Site(1)[0], w.Registry.Push("org/app:1", 5000)
		m.Pull(old.Name).WantImage(old)
		undo := w.Registry.Fail(http.StatusTooManyRequests)
		for range 5 {
			m.Pull(old.Name).WantImage(old)
			time.Sleep(10 * time.Second)
		}
		undo()
		app := w.Registry.Push("org/app:1", 6000)
		m.Pull(app.Name).WantImage(app)
	})
}
