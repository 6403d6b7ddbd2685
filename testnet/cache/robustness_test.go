package cache

import (
	"net/http"
	"testing"
	"time"

	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// While the registry is silent, a node that has just started uses the members that it meets later.
func TestPullFindsLateMember(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2)
		app := w.Registry.Push("org/app:1.0", 100_000)
		site[0].Pull(app.Name).WantImage(app)
		w.Registry.Silence()
		time.AfterFunc(2*time.Second, w.Partition(site[1]))
		site[1].Restart()
		site[1].Pull(app.Name).WantImage(app).WantWithin(30 * time.Second)
	})
}

// If the registry fails, the node asks slow and skipped members again.
func TestPullAsksPausedMemberAgain(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2)
		app := w.Registry.Push("org/app:1.0", 100_000)
		site[0].Pull(app.Name).WantImage(app)
		w.Registry.Fail(http.StatusServiceUnavailable)
		thaw := site[0].Freeze()
		early := site[1].StartPull(app.Name)
		time.Sleep(2 * time.Second)
		early.HangUp()
		thaw()
		site[1].Pull(app.Name).WantImage(app)
	})
}

// A node that stops does not blame its clients.
func TestStoppingNodeIsUnavailable(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		m := w.Site(1)[0]
		app := w.Registry.Push("org/app:1.0", 100_000)
		m.Skopeo().HangUpAfter(1).Pull(app.Name)
		time.Sleep(time.Minute) // the node has closed the layer's probe
		w.Registry.Silence()
		p := m.Skopeo().StartPullBlob(app.Name, fixture.LargestBlob(app.Layout))
		time.Sleep(time.Second)
		m.Stop()
		p.WantStatus(http.StatusServiceUnavailable)
	})
}

// In an outage, members get the layers that a node cached just before a crash.
func TestCrashKeepsLayersShared(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		site := w.Site(2)
		app := w.Registry.Push("org/app:1.0", 100_000)
		site[0].Pull(app.Name).WantImage(app)
		w.Registry.Fail(http.StatusServiceUnavailable)
		site[0].Kill()
		site[0].Start()
		site.AwaitMembers()
		site[1].Pull(app.Name).WantImage(app)
	})
}
