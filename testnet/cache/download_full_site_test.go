package cache

import (
	"testing"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// hugeLayer takes 10 s at fullSiteRate. After 4 s, its start has left the memory of a node without space.
const hugeLayer, fullSiteRate = 80 << 20, 8 << 20

// startFullSite starts n members that have no space for layers, and read containerd's store.
func startFullSite(t *sim.T, w *world.World, n int, settings ...world.Setting) world.Site {
	w.Registry.LimitLink(fullSiteRate)
	readsContainerd := func(cfg *node.Config) { cfg.Storage.ContainerdContent = t.TempDir() }
	return w.Site(n, append(settings, world.Quota(1<<20), readsContainerd)...)
}

func TestFullSiteServesFromContainerdInOutage(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		app, site := w.Registry.Push("org/app:1.0", streamedLayer, bufferedLayer), startFullSite(t, w, 2)
		site[0].Containerd().Storing().Pull(app.Name).WantImage(app)
		w.Registry.Fail(503)
		site[0].Restart()
		site.AwaitMembers()
		site[1].Pull(app.Name).WantImage(app)
	})
}

func TestFullSiteNeedsLogin(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		app := w.Registry.Push("org/app:1.0", bufferedLayer)
		w.Registry.MakePrivate(app.Name, "alice")
		site := startFullSite(t, w, 4, world.ClientLogins)
		var pulls world.Pulls
		for _, m := range site[:2] {
			pulls = append(pulls, m.Containerd().As("alice").StartPull(app.Name))
		}
		append(pulls, site[2].Containerd().As("alice").Storing().StartPull(app.Name)).WantImage(app)
		w.Registry.WantCopies(app, 1.05)
		for _, holder := range site[:3] {
			if found := site[3].ProbePeer(holder, app); len(found) > 0 {
				t.Errorf("without a login, a member gets %v from %s", found, holder)
			}
		}
		for _, m := range site {
			m.Containerd().WantNoPartOf(app)
		}
	})
}
