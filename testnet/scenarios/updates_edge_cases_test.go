package scenarios

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// If the old layer is garbage collected during a delta update, the update only downloads more.
func TestCollectWhileUpdating(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		nodes := testnet.New(t, 2).Start().Connect()
		alice, bob := nodes.Node(0), nodes.Node(1)
		var duration time.Duration // of an undisturbed update
		for i := range 6 {
			layout := fixture.VersionedImage(t, 77, i).Lay(t)
			pub := alice.PublishLayout("app:1", layout)
			fixture.Settle(t)
			out, began := filepath.Join(t.TempDir(), "out"), time.Now()
			wait := bob.FetchLater(pub.Magnet, "oci:"+out)
			if i > 1 { // each update is disturbed a little later
				time.Sleep(duration * time.Duration(i-1) / 5)
				all := api.CollectRequest{Grace: new(time.Duration), To: new(int64)}
				if got, err := bob.Primary().Collector.Collect(t.Context(), all, nil); err != nil || got.Images == 0 {
					t.Errorf("during update %d, collected %+v, %v", i, got, err)
				}
			}
			if _, err := wait(); err != nil {
				t.Fatalf("update %d: %v", i, err)
			}
			if i == 1 {
				duration = time.Since(began)
			}
			testnet.SameLayout(t, layout, out)
		}
	})
}

// An update of a followed repository downloads only the changes.
func TestFollowedUpdateCostsWhatChanged(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		nodes := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		alice, bob := nodes.Node(0), nodes.Node(1)
		first := alice.Publish("app:1", fixture.VersionedImage(t, 78))
		pin(t, bob, api.PinRequest{Target: first.Author + "/app", Follow: true})
		second := alice.Publish("app:2", fixture.VersionedImage(t, 78, 50))
		testnet.Await(t, "the new release to be pinned", func() bool {
			pins, err := bob.Primary().Pinner.Pins(t.Context())
			return err == nil && len(pins.Pins) == 1 && pins.Pins[0].Digest == second.Digest && pins.Pins[0].Whole
		})
		if n := bob.Primary().Updater.ReusedBytes.Load(); n < 7_800_000 {
			t.Errorf("%d bytes of 8 MB were found here", n)
		}
	})
}
