package cache

import (
	"cmp"
	"net/http"
	"runtime"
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
func TestPinFinishesUnderUnannouncedLimit(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1)[0]
		pinned, fetched := w.Registry.PushOfficial("org/a:1"), w.Registry.PushOfficial("org/b:1")
		limit := rate.NewLimiter(1, 3)
		var sent, refused atomic.Int32
		w.Registry.Refuse("pulls beyond one a second", http.StatusTooManyRequests, func(req *http.Request) bool {
			if !isManifestDownload(req) {
				return false
			}
			if !limit.Allow() {
				refused.Add(1)
				return true
			}
			if strings.Contains(req.URL.Path, "/sha256:") {
				sent.Add(1)
			}
			return false
		})
		pinImage(t, m, pinned)
		time.Sleep(5 * time.Second)
		if _, err := m.API().Fetch(t.Context(), api.FetchRequest{Target: fetched.Name}, nil); err != nil {
			t.Fatal(err)
		}
		// Each image has 16 manifests. Its own and its signatures are not paced, and use up the burst.
		if sent.Load() < 32 || refused.Load() > 8 {
			t.Errorf("%d manifests and %d refusals, want 32 and at most 8", sent.Load(), refused.Load())
		}
	})
}

// After a 429, a pin asks for nothing while a client waits for a manifest of the same registry.
func TestPacedPinYieldsToPull(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m, pinned, pulled := w.Site(1)[0], w.Registry.PushOfficial("org/a:1"), w.Registry.Push("org/b:1", 1000)
		var asked, held atomic.Int32
		pull := make(chan *world.Pull, 1)
		w.Registry.Refuse("one request", http.StatusTooManyRequests, func(req *http.Request) bool {
			if strings.Contains(req.URL.Path, "org/b") {
				if held.Add(1) == 1 {
					before := asked.Load()
					time.Sleep(3 * time.Second)
					if n := asked.Load() - before; n > 0 {
						t.Errorf("the pin asked for %d manifests during a pull, want none", n)
					}
				}
				return false
			}
			if !isManifestDownload(req) {
				return false
			}
			n := asked.Add(1)
			if n == 8 {
				pull <- m.StartPull(pulled.Name)
			}
			return n == 1
		})
		pinImage(t, m, pinned)
		wantCountedPulls(t, w, pinned, 8)
		if len(pull) == 0 {
			t.Fatal("the pull has not started")
		}
		(<-pull).WantImage(pulled)
	})
}

// After a minute of refusals a pin names what it lacks. It is completed later, also if the node restarts meanwhile.
func TestRefusedPinIsCompletedLater(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m, app := w.Site(1)[0], w.Registry.PushOfficial("org/app:1")
		var asked atomic.Int32
		mend := w.Registry.Refuse("other platforms", http.StatusTooManyRequests, func(req *http.Request) bool {
			return isManifestDownload(req) && asked.Add(1) > 2
		})
		began, warning := time.Now(), ""
		req := api.PinRequest{Target: app.Name, Timeout: 20 * time.Second}
		_, err := m.API().Pin(t.Context(), req, func(p api.Progress) { warning = cmp.Or(p.Warning, warning) })
		if took := time.Since(began); err != nil || took < time.Minute || took > 90*time.Second {
			t.Fatalf("the pin took %s, want a minute; its error is %v", took, err)
		}
		if !strings.Contains(warning, "linux/riscv64") || strings.Contains(warning, "linux/"+runtime.GOARCH+",") {
			t.Errorf("the warning is %q, want the other platforms", warning)
		}
		m.Stop()
		mend()
		before := w.Registry.CountedPulls(app) // refused requests count too
		m.Start()
		time.Sleep(2 * time.Minute)
		wantCountedPulls(t, w, app, before+7)

		before = w.Registry.Requests("")
		m.Restart()
		time.Sleep(2 * time.Minute)
		if n := w.Registry.Requests("") - before; n > 0 {
			t.Errorf("%d requests after the work was done, want none", n)
		}
	})
}

// A limit belongs to the host that has announced it.
func TestPinTakesOtherPlatformsFromMirror(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		hub, mirror := w.AddHub(), w.AddRegistry("mirror.example.com", "203.0.113.78")
		m := w.Site(1, w.PassedOn(hub, mirror))[0]
		unmirrored, app := hub.PushOfficial("library/rare:1"), hub.PushOfficial("library/app:1")
		mirror.Tag(app.Name, app)
		pinImage(t, m, unmirrored) // Hub announces its limit
		pinImage(t, m, app)
		got := [3]int{hub.CountedPulls(unmirrored), hub.CountedPulls(app), mirror.CountedPulls(app)}
		if want := [3]int{1, 0, 8}; got != want {
			t.Errorf("the pulls of each image at Hub, and those at the mirror are %v, want %v", got, want)
		}
		mirror.AnnounceLimit()
		counted := mirror.Tag("library/counted:1", hub.PushOfficial("library/counted:1"))
		pinImage(t, m, &world.Image{Name: "docker.io/library/counted:1"})
		if n := mirror.CountedPulls(counted); n != 1 {
			t.Errorf("a pin costs %d pulls at a mirror with a limit, want 1", n)
		}
	})
}
