//go:build long

package cache

import (
	"net/http"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

func TestPowerCutKeepsWhatWasPromised(t *testing.T) {
	t.Parallel()
	for _, promise := range []string{"push", "publish", "pin", "pin without fetch", "fetch", "preheat", "rest", "restart"} {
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
				case "preheat":
					_, err = m.API().Preheat(t.Context(), api.PreheatRequest{Images: []string{app.Name}, Site: true}, nil)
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

func TestPowerCutUndoesNoAnswer(t *testing.T) {
	t.Parallel()
	for _, change := range []string{"moved", "deleted", "refused"} {
		t.Run(change, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				m, app := pullUnsynced(t, w)
				time.Sleep(time.Hour)
				switch change {
				case "moved":
					w.Registry.Push("org/app:1", 100)
				case "deleted":
					w.Registry.DeleteTag(app.Name)
				case "refused":
					w.Registry.MakePrivate("org/app", "ann")
				}
				m.Skopeo().Pull(app.Name)
				m.CutPower()
				w.Registry.Fail(http.StatusServiceUnavailable)
				m.Start()
				if m.Skopeo().Pull(app.Name).Err == nil {
					t.Error("the tag has its old image again")
				}
			})
		})
	}
}
