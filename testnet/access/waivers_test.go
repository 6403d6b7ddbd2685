package access

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

func openInOutage(cfg *node.Config) { cfg.OpenInOutage = []string{world.RegistryName + "/team/*"} }

func wantForecast(t *sim.T, m *world.Member, name string, fails bool) {
	t.Helper()
	f, err := m.API().Forecast(t.Context(), api.ForecastRequest{Images: []string{name}})
	if got := len(f.AtRisk) > 0 && f.AtRisk[0].Fails; err != nil || got != fails {
		t.Errorf("the forecast for %s is %+v, %v", name, f, err)
	}
}

func TestWaiverKeepsRefusals(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2, world.ClientLogins, openInOutage)
		pod := site[0].Containerd().As("alice")
		push := func(tag string) *world.Image {
			img := w.Registry.PushPrivate("team/app:"+tag, "alice")
			pod.Pull(img.Name).WantImage(img)
			return img
		}
		good, forbidden := push("good"), push("forbidden")
		for _, status := range []int{http.StatusForbidden, http.StatusNotFound, http.StatusGone} {
			undo := w.Registry.Refuse("a login", status, func(req *http.Request) bool {
				return strings.HasSuffix(req.URL.Path, "/good") && w.Registry.UserOf(req) == "alice"
			})
			pod.Pull(good.Name).WantNothing()
			undo()
		}
		w.Registry.Refuse("an image", http.StatusPreconditionFailed, func(req *http.Request) bool {
			return strings.HasSuffix(req.URL.Path, "/forbidden") && w.Registry.UserOf(req) == "alice"
		})
		pod.Pull(forbidden.Name).WantNothing()
		site[0].Kill()
		site[0].Start()
		site.AwaitMembers()
		for _, img := range []*world.Image{good, forbidden} {
			wantForecast(t, site[0], img.Name, img != good)
		}

		w.Registry.Fail(http.StatusBadGateway)
		for _, m := range site {
			m.Pull(good.Name).WantImage(good)
			m.Pull(forbidden.Name).WantNothing()
			m.Containerd().WantNoPartOf(forbidden, forbidden.Name)
		}
	})
}

func TestOpenedRepositoryKeepsEarlierImages(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2, world.ClientLogins)
		earlier := w.Registry.PushPrivate("team/app:1", "alice")
		site[0].Containerd().As("alice").Pull(earlier.Name).WantImage(earlier)
		w.Registry.MakePublic(earlier.Name)
		later := w.Registry.Push("team/app:2", 1000)
		site[0].Pull(later.Name).WantImage(later)
		w.Registry.Fail(http.StatusBadGateway)
		site[0].Restart()
		site.AwaitMembers()
		for _, m := range site {
			m.Pull(later.Name).WantImage(later)
			if p := m.Pull(earlier.Name).WantNothing(); strings.Contains(p.String(), earlier.Root.Digest.Encoded()) {
				t.Errorf("the error names the image: %s", p)
			}
			m.Containerd().WantNoPartOf(earlier, earlier.Name)
		}
	})
}

func TestUnverifiedTagStaysAmongInsecureMembers(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2, func(cfg *node.Config) { cfg.Upstream.Insecure = []string{world.RegistryName} })
		careful := site.Add()
		site.AwaitMembers()
		app := w.Registry.Push("org/app:1", 1000)
		site[0].Pull(app.Name).WantImage(app)
		w.Registry.Fail(http.StatusBadGateway)
		site[1].Pull(app.Name).WantImage(app)
		site[0].Config.Upstream.Insecure = nil
		site[0].Restart()
		site.AwaitMembers()
		careful.Pull(app.Name).WantNothing()
		careful.Pull(app.ByDigest()).WantImage(app)
	})
}

func TestPinOutlivesDeletionAfterPodLogin(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1, world.ClientLogins)[0]
		app := w.Registry.PushPrivate("team/app:1", "alice", "bob")
		m.Containerd().As("alice").Pull(app.Name).WantImage(app)
		world.Login("bob")(&m.Config)
		m.Restart()
		if _, err := m.API().Pin(t.Context(), api.PinRequest{Target: app.Name}, nil); err != nil {
			t.Fatal(err)
		}
		w.Registry.Refuse("the deleted image", http.StatusNotFound, func(req *http.Request) bool {
			return strings.HasPrefix(req.URL.Path, "/v2/team/") && w.Registry.UserOf(req) != ""
		})
		time.Sleep(time.Minute)
		m.Pull(app.Name).WantImage(app)
	})
}
