package cache

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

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
	if len(m.Node.Exchange().Blobs.Unsynced()) == 0 {
		t.Fatal("the pull has waited for the disk")
	}
	return m, app
}

func TestPowerCutKeepsWhatWasPromised(t *testing.T) {
	t.Parallel()
	for _, promise := range []string{"push", "publish", "pin", "pin without fetch", "fetch", "rest", "restart"} {
		t.Run(promise, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				m, app := pullUnsynced(t, w)
				var err error
				switch promise {
				case "push":
					app = m.Push("team/app:1", app)
				case "publish":
					app = m.PublishImage("app:1", app.Layout)
				case "pin", "pin without fetch":
					_, err = m.API().Pin(t.Context(), api.PinRequest{Target: app.Name, NoFetch: promise != "pin"}, nil)
				case "fetch":
					_, err = m.API().Fetch(t.Context(), api.FetchRequest{Target: app.Name}, nil)
				case "rest":
					time.Sleep(time.Minute)
				case "restart":
					m.Restart()
				}
				if err != nil {
					t.Fatal(err)
				}
				m.CutPower()
				w.Registry.Fail(http.StatusServiceUnavailable)
				m.Start()
				m.Skopeo().Pull(app.Name).WantImage(app)
			})
		})
	}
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
