package access

import (
	"net/http"
	"strings"
	"testing"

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
		good, forbidden, deleted := push("good"), push("forbidden"), push("deleted")
		w.Registry.DeleteTag(deleted.Name)
		w.Registry.Refuse("an image", http.StatusForbidden, func(req *http.Request) bool {
			return strings.HasSuffix(req.URL.Path, "/forbidden") && w.Registry.UserOf(req) == "alice"
		})
		pod.Pull(forbidden.Name).WantNothing()
		pod.Pull(deleted.Name).WantNothing()
		site[0].Kill()
		site[0].Start()
		site.AwaitMembers()
		for _, img := range []*world.Image{good, forbidden, deleted} {
			wantForecast(t, site[0], img.Name, img != good)
		}

		w.Registry.Fail(http.StatusBadGateway)
		for _, m := range site {
			m.Pull(good.Name).WantImage(good)
			m.Pull(deleted.Name).WantNothing()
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
