package cache

import (
	"testing"
	"time"

	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// After a power cut, a pull waits for a silent registry. The member that has the image starts later.
func TestOutageKeepsAskingMembersAfterReboot(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2)
		app, fixed := w.Registry.Push("org/app:1", 100_000), w.Registry.Push("org/fixed:1", 100_000)
		site[0].Pull(app.Name).WantImage(app)
		site[0].Pull(fixed.Name).WantImage(fixed)
		site[0].Stop()
		w.Registry.Silence()
		site[1].Restart()
		byTag, byDigest := site[1].Skopeo().StartPull(app.Name), site[1].Skopeo().StartPull(fixed.ByDigest())
		time.Sleep(20 * time.Second)
		site[0].Start()
		byTag.WantImage(app).WantWithin(time.Minute)
		byDigest.WantImage(fixed).WantWithin(time.Minute)
	})
}
