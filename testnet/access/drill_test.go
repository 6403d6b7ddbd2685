package access

import (
	"net/http"
	"testing"
	"time"

	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// The drill of docs/outage.md replaces the registry by an address for which the node has no login.
func TestDrillAppliesOnlyOwnRefusals(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1, world.NoSecret, world.Serve, world.Login("ann", w.Registry))[0]
		app, served := w.Registry.PushPrivate("pay/api:1", "ann"), w.Machine().Skopeo().Through(m)
		restartWith := func(instead map[string]string) {
			m.Config.Upstream.Instead = instead
			m.Restart()
		}
		drill := map[string]string{w.Registry.Name: "127.0.0.1:1"}
		m.Pull(app.Name).WantImage(app)
		time.Sleep(time.Minute)
		served.Pull(app.Name).WantNothing()

		restartWith(drill)
		m.Pull(app.Name).WantImage(app).WantWarning()
		served.WantNoPartOf(app)

		m.LogOut()
		restartWith(nil)
		undo := w.Registry.Fail(http.StatusServiceUnavailable)
		m.Pull(app.Name).WantNothing()
		undo()
		time.Sleep(time.Minute)
		m.Pull(app.Name).WantNothing()
		restartWith(drill)
		m.Pull(app.Name).WantNothing()
	})
}
