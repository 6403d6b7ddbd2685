package cache

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/time/rate"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

func isManifestDownload(req *http.Request) bool {
	return req.Method == http.MethodGet && strings.Contains(req.URL.Path, "/manifests/")
}

func wantCountedPulls(t *sim.T, w *world.World, img *world.Image, want int) {
	t.Helper()
	if got := w.Registry.CountedPulls(img); got != want {
		t.Errorf("the node has fetched %d platforms' manifests of %s, want %d", got, img.Name, want)
	}
}

// ECR Public allows one pull a second, and does not announce that.
func TestUnannouncedLimitPostponesManifests(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1)[0]
		pinned, fetched := w.Registry.PushOfficial("org/a:1"), w.Registry.PushOfficial("org/b:1")
		limit := rate.NewLimiter(1, 3)
		var refused atomic.Int32
		w.Registry.Refuse("pulls beyond one a second", http.StatusTooManyRequests, func(req *http.Request) bool {
			if !isManifestDownload(req) || limit.Allow() {
				return false
			}
			refused.Add(1)
			return true
		})
		pinImage(t, m, pinned)
		time.Sleep(5 * time.Second)
		if _, err := m.API().Fetch(t.Context(), api.FetchRequest{Target: fetched.Name}, nil); err != nil {
			t.Fatal(err)
		}
		atFirst := refused.Load()
		if atFirst > 4 || w.Registry.Requests(".sig") < 2 {
			t.Errorf("%d refusals, want at most 4, and a request for each image's signatures", atFirst)
		}
		time.Sleep(10 * time.Minute)
		if later := refused.Load() - atFirst; later > 0 {
			t.Errorf("the postponed manifests met %d refusals, want none", later)
		}
		wantCountedPulls(t, w, pinned, 8)
		wantCountedPulls(t, w, fetched, 8)
	})
}

// Neither a restart nor further failures make the node forget the postponed manifests. An announced limit does.
func TestStrayLimitOnlyDelaysManifests(t *testing.T) {
	t.Parallel()
	for name, wantLater := range map[string]int{"unannounced": 7, "announced": 0} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				t.SetTimeout(4 * time.Hour)
				w := world.New(t)
				if name == "announced" {
					w.Registry.AnnounceLimit()
				}
				m, app := w.Site(1)[0], w.Registry.PushOfficial("org/app:1")
				var asked atomic.Int32
				w.Registry.Refuse("one request", http.StatusTooManyRequests, func(req *http.Request) bool {
					return isManifestDownload(req) && asked.Add(1) == 1
				})
				pinImage(t, m, app)
				wantCountedPulls(t, w, app, 1)
				m.Stop()
				mend := w.Registry.Fail(http.StatusServiceUnavailable)
				m.Start()
				time.Sleep(time.Minute)
				mend()
				atFirst := w.Registry.CountedPulls(app) // failed requests count too
				time.Sleep(70 * time.Minute)
				wantCountedPulls(t, w, app, atFirst+wantLater)

				before := w.Registry.Requests("")
				m.Restart()
				time.Sleep(10 * time.Minute)
				if n := w.Registry.Requests("") - before; n > 0 {
					t.Errorf("%d requests after the work was done, want none", n)
				}
			})
		})
	}
}
