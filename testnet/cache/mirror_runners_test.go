package cache

import (
	"net/http"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// docs/mirrors.md: a served machine gets only manifests from a mirror of Docker Hub, and waits two seconds for each.
func TestRunnerGetsOnlyManifestsFromMirror(t *testing.T) {
	isPull := func(req *http.Request) bool {
		return req.Method == http.MethodGet && strings.Contains(req.URL.Path, "/manifests/")
	}
	const slow, both = 10 * time.Second, 2 // the pull needs an index and a manifest
	for name, c := range map[string]struct {
		delay     time.Duration // of the mirror's manifests
		remaining string        // the pulls that Hub announces
		refuses   bool          // Hub answers pulls with 429
		within    time.Duration
		hubPulls  int
	}{
		"healthy":           {0, "99", false, time.Second, 0},
		"slow":              {slow, "99", false, 5 * time.Second, both},
		"limit used up":     {slow, "0", true, 21 * time.Second, 0},
		"limit unannounced": {slow, "99", true, 25 * time.Second, both},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				hub, mirror := w.AddHub(), w.AddRegistry("mirror.example.com", "203.0.113.78")
				app := hub.PushOfficial("library/app:1")
				mirror.Tag(app.Name, app)
				hub.Intercept("has pulls left", func(w http.ResponseWriter, _ *http.Request) bool {
					w.Header().Set("RateLimit-Remaining", c.remaining)
					return false
				})
				if c.refuses {
					hub.Refuse("pulls", http.StatusTooManyRequests, isPull)
				}
				mirror.Intercept("delays manifests", func(_ http.ResponseWriter, req *http.Request) bool {
					if isPull(req) {
						time.Sleep(c.delay)
					}
					return false
				})
				server := w.Site(1, world.Serve, w.PassedOn(hub, mirror))[0]

				w.Machine().Containerd().On(runtime.GOARCH).Through(server).Pull(app.Name).WantImage(app).WantWithin(c.within)
				if n := hub.Requests("GET /v2/library/app/manifests/"); n != c.hubPulls {
					t.Errorf("Hub was asked for %d manifests, want %d", n, c.hubPulls)
				}
				if n := mirror.Requests("/blobs/"); n != 0 {
					t.Errorf("the mirror was asked for %d blobs, want none", n)
				}
			})
		})
	}
}
