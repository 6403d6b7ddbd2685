package scenarios

import (
	"testing"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// A crash between signing a release and recording its image leaves only the log entry and the blobs.
func TestUnrecordedReleaseIsSeededAfterRestart(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		nodes := testnet.New(t, 2).Start()
		author := nodes.Node(0)
		published := author.Publish("app:1", testnet.Image{Seed: 61, Layers: []int64{300_000}})
		store := author.Primary().Store
		records, err := store.AllHeld()
		if err != nil || len(records) != 1 {
			t.Fatalf("got records %v (%v), want one", records, err)
		}
		if err := store.DeleteHeld(records[0].Infohash); err != nil {
			t.Fatal(err)
		}

		author.Restart()
		nodes.Connect()
		if got := nodes.Node(1).Fetch(published.Magnet); got.Digest != published.Digest {
			t.Errorf("fetched %s, want %s", got.Digest, published.Digest)
		}
	})
}
