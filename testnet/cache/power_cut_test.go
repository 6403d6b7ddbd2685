package cache

import (
	"bytes"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// pullUnsynced returns a node that has just pulled an image, and would not sync it for some seconds.
func pullUnsynced(t *sim.T, w *world.World) (*world.Member, *world.Image) {
	m := w.Site(1, func(cfg *node.Config) { cfg.Storage.ContainerdContent = t.TempDir() })[0]
	app := w.Registry.Push("org/app:1", 200_000, 3000)
	m.Pull(app.Name).WantImage(app)
	if len(m.Node.Primary().Blobs.Unsynced()) == 0 {
		t.Fatal("the pull has waited for the disk")
	}
	return m, app
}

func TestPowerCutKeepsWhatKeeperConfirmed(t *testing.T) {
	t.Parallel()
	for _, layers := range []string{"uploaded", "cached"} {
		t.Run(layers, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				x := newTeam(t, func(cfg *node.Config) { cfg.Storage.ContainerdContent = t.TempDir() })
				app := x.image(200_000)
				if layers == "cached" {
					x.server.Pull(app.Name).WantImage(app)
				}
				p := x.publish(x.laptop, "app:1", app)
				x.server.CutPower()
				x.laptop.Stop()
				x.w.Registry.Fail(http.StatusServiceUnavailable)
				x.server.Start()
				stranger := x.w.Site(1, func(cfg *node.Config) { cfg.Bootstrap = nil })[0]
				x.must(stranger.API().Fetch(t.Context(), api.FetchRequest{Target: p.Magnet}, nil))
			})
		})
	}
}

func TestPullSyncsNothing(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2, func(cfg *node.Config) { cfg.Storage.ContainerdContent = t.TempDir() })
		app := w.Registry.Push("org/app:1", 200_000, 3000)
		for i, m := range []*world.Member{site[0], site[1], site[0]} { // from the registry, a member and the cache
			watermark := filepath.Join(m.Config.Home, "db", "committed")
			before, _ := os.ReadFile(watermark)
			m.Containerd().Pull(app.Name).WantImage(app)
			if after, err := os.ReadFile(watermark); err != nil || !bytes.Equal(before, after) {
				t.Errorf("pull %d has committed records: version %x, then %x, %v", i, before, after, err)
			}
			if synced, _ := os.ReadDir(filepath.Join(m.Config.Home, "blobs", "sha256")); len(synced) > 0 {
				t.Errorf("pull %d has synced %v", i, synced)
			}
		}
	})
}

func TestKillKeepsUnsyncedCache(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m, app := pullUnsynced(t, w)
		w.Registry.Fail(http.StatusServiceUnavailable)
		for range 2 {
			m.Kill()
			m.Start()
		}
		m.Skopeo().Pull(app.Name).WantImage(app)
	})
}

func TestPowerCutServesNoTornLayer(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		m, app := pullUnsynced(t, world.New(t))
		m.CutPower()
		m.Start()
		m.Skopeo().Pull(app.Name).WantImage(app)
	})
}

func TestPowerCutOpensNothing(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2, world.ClientLogins)
		m, other := site[0], w.AddRegistry("other.example.com", "203.0.113.2")
		private := w.Registry.Push("pay/api:1", 5<<20)
		w.Registry.MakePrivate("pay/api", "ann")
		m.Containerd().As("ann").Pull(private.Name).WantImage(private)
		m.Kill()
		if err := os.Remove(filepath.Join(m.Config.Home, "db", "unsynced-origins")); err != nil {
			t.Fatal(err)
		}
		m.Start()
		site.AwaitMembers()
		names := append(other.List("eve/app", private), private.Name)
		for _, member := range site {
			member.Containerd().WantNoPartOf(private, names...)
		}
		m.Containerd().As("ann").Pull(private.Name).WantImage(private)
		w.Registry.WantCopies(private, 1.2) // a sample proves the layer
	})
}
