//go:build long

package cache

import (
	"net/http"
	"testing"
	"time"

	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// A pod pulls a private image, its machine is removed, the registry stops, and the pod starts on a new machine.
func TestKeptCopiesOfPrivateImages(t *testing.T) {
	for name, login := range map[string]world.Setting{"pod": world.ClientLogins, "node": world.Login("alice")} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w := world.New(t)
				site := w.Site(1, twoCopies, withoutLoginInOutage, login)
				first, second := site[0], site.Add(twoCopies, withoutLoginInOutage, world.ClientLogins)
				app, secret := w.Registry.PushPrivate("team/app:1", "alice"), w.Registry.PushPrivate("hr/app:1", "alice")
				first.Containerd().As("alice").Pull(app.Name).WantImage(app)
				first.Containerd().As("alice").Pull(secret.Name).WantImage(secret)
				time.Sleep(copyRounds)
				wantHolders(t, site, app, 2)
				wantHolders(t, site, secret, 1)

				second.Restart()
				second.Containerd().WantNoPartOf(app)
				second.Containerd().As("bob").WantNoPartOf(app)
				first.Kill()
				w.Registry.Fail(http.StatusServiceUnavailable)
				awaitPull(t, site.Add(twoCopies, withoutLoginInOutage, world.ClientLogins), app)
				awaitPull(t, second, app)
			})
		})
	}
}
