package cache

import (
	"slices"
	"testing"
	"time"

	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

func TestDownloadLastMegabyteFirst(t *testing.T) {
	for _, layer := range []string{"cold", "arriving"} {
		t.Run(layer, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w, app := throttledWorld(t)
				m := w.Site(1)[0]
				tail := func(c world.Client) *world.Pull {
					return c.PullRange(app.Name, fixture.LargestBlob(app.Layout), largeLayer-1<<20, largeLayer).WantImage(app)
				}
				direct := tail(m.Containerd().WithoutNode())
				if layer == "arriving" {
					defer m.StartPull(app.Name).WantImage(app)
					time.Sleep(500 * time.Millisecond)
				}
				tail(m.Containerd()).WantWithin(2 * direct.Took)
			})
		})
	}
}

func TestDownloadForClientWithRanges(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w, app := throttledWorld(t)
		client := w.Site(1)[0].Containerd().InRanges(8)
		p := client.Pull(app.Name).WantImage(app)
		w.Registry.WantCopies(app, 1.1) // each of the long responses is cut, with bytes in flight
		p.WantWithin(client.WithoutNode().Pull(app.Name).WantImage(app).Took * 11 / 10)
	})
}

// Ranges that clients wait for do not make each member ask the registry.
func TestDownloadForClientsWithRangesOnColdSite(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w, app := throttledWorld(t)
		var pulls world.Pulls
		for _, m := range w.Site(3) {
			pulls = append(pulls, m.Containerd().InRanges(8).StartPull(app.Name))
		}
		pulls.WantImage(app).WantWithin(oneStream / 4)
		w.Registry.WantCopies(app, 1.1)
	})
}

func TestDownloadSmallImageBesideLargeLayers(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		large := w.Registry.Push("org/large:1.0", slices.Repeat([]int64{12 << 20}, 6)...)
		first, second := w.Registry.Push("org/first:1.0", 100_000), w.Registry.Push("org/second:1.0", 100_000)
		w.Registry.Throttle(streamRate / 2)
		m := w.Site(1)[0]
		alone := m.Pull(first.Name).WantImage(first)
		defer m.Skopeo().StartPull(large.Name).HangUp()
		awaitCopies(t, w, large, 0.25)
		m.Pull(second.Name).WantImage(second).WantWithin(2 * alone.Took)
	})
}
