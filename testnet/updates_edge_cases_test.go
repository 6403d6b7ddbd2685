package main_test

import (
	"path/filepath"
	"sync"
	"testing"

	"github.com/dockchains/dockchain/node/exchange"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// If the old layer is garbage collected during a delta update, the update only downloads more.
func TestCollectWhileUpdating(t *testing.T) {
	t.Parallel()
	nodes := testnet.New(t, 2).Start().Connect()
	alice, bob := nodes.Node(0), nodes.Node(1)
	for i := range 4 {
		layout := fixture.VersionedImage(t, 77, i).Lay(t)
		pub := alice.PublishLayout("app:1", layout)
		out := filepath.Join(t.TempDir(), "out")
		wait := bob.FetchLater(pub.Magnet, "oci:"+out)
		done := make(chan struct{})
		var collecting sync.WaitGroup
		collecting.Go(func() {
			for {
				select {
				case <-done:
					return
				default:
					fixture.Collect(t, bob, 0)
				}
			}
		})
		_, err := wait()
		close(done)
		collecting.Wait()
		if err != nil {
			t.Fatalf("update %d: %v", i, err)
		}
		testnet.SameLayout(t, layout, out)
	}
}

// An update of a followed repository downloads only the changes.
func TestFollowedUpdateCostsWhatChanged(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		nodes := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		alice, bob := nodes.Node(0), nodes.Node(1)
		first := alice.Publish("app:1", fixture.VersionedImage(t, 78))
		pin(t, bob, exchange.PinRequest{Target: first.Author + "/app", Follow: true})
		second := alice.Publish("app:2", fixture.VersionedImage(t, 78, 50))
		testnet.Await(t, "the new release to be pinned", func() bool {
			pins, err := bob.Exchange().Pins(t.Context())
			return err == nil && len(pins.Pins) == 1 && pins.Pins[0].Digest == second.Digest && pins.Pins[0].Whole
		})
		if n := bob.Exchange().Found(); n < 7_800_000 {
			t.Errorf("%d bytes of 8 MB were found here", n)
		}
	})
}
