package cache

import (
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/simnet"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// A client that hangs up can continue through the node, and the list of pulls counts each byte once.
func TestHangingUpIsNormal(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1)[0]
		app := w.Registry.Push("org/app:1.0", 4<<20)
		w.Registry.Throttle(1 << 20)
		containerd := m.Containerd().WithFallback()
		containerd.HangUpAfter(500_000).Pull(app.Name)
		containerd.InRanges(4).Pull(app.Name).WantImage(app)
		w.Registry.WantCopies(app, 1.05)

		time.Sleep(2 * time.Minute)
		containerd.InRanges(4).Pull(app.Name).WantImage(app)
		time.Sleep(time.Minute)
		pulls, err := m.Node.Primary().Transfers.Pulls(t.Context(), api.PullsRequest{Limit: 1})
		if err != nil || pulls[0].State != api.PullDone || pulls[0].FromDisk < 4<<20 || pulls[0].FromDisk > app.Size() {
			t.Errorf("a cached pull of %d bytes is listed as %+v, %v", app.Size(), pulls, err)
		}
	})
}

// A node stops without finishing its download from a slow member.
func TestStopEndsDownloadFromMember(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2)
		app := w.Registry.Push("org/app:1.0", 8<<20)
		site[0].Pull(app.Name).WantImage(app)
		site[0].Host.SetLink(simnet.Link{Bandwidth: 100_000})
		w.Registry.Throttle(10_000)
		p := site[1].StartPull(app.Name)
		time.Sleep(20 * time.Second)
		p.HangUp()
		began := time.Now()
		if site[1].Stop(); time.Since(began) > 10*time.Second {
			t.Errorf("stopping took %v", time.Since(began))
		}
	})
}
