package scenarios

import (
	"testing"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// Images deleted from a node's registry are garbage collected, but published ones stay until they are revoked.
func TestCollectWhatWasDeleted(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 1).Start()
		n := net.Node(0)
		pushed, published := small(1, 100).Lay(t), small(2, 100).Lay(t)
		for tag, l := range map[string]*testnet.Layout{"1": pushed, "2": published} {
			pushLayout(t, n.Addresses().Registry, "me/app", tag, l)
		}
		pub := api.PublishRequest{Source: "blobs:" + published.Root.Digest.String(), As: "me/app:2"}
		p, err := n.Primary().Actions.Images.Publish(t.Context(), pub, nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, l := range []*testnet.Layout{pushed, published} {
			deleteManifest(t, n.Addresses().Registry, "me/app", l.Root.Digest)
		}
		if got := layersOn(n, pushed); got != len(pushed.Blobs) {
			t.Fatalf("%d files of %d are here before", got, len(pushed.Blobs))
		}
		res := fixture.Collect(t, n, -1)
		if got := layersOn(n, pushed); got != 0 || res.Files != len(pushed.Blobs) {
			t.Errorf("%d files of %d are left of what was deleted; %+v", got, len(pushed.Blobs), res)
		}
		if got := layersOn(n, published); got != len(published.Blobs) || !fixture.Holds(t, n, p) {
			t.Errorf("%d files of %d are left of what was published", got, len(published.Blobs))
		}
		if res := fixture.Collect(t, n, 0); res.Images != 0 || res.Freed != 0 {
			t.Errorf("something of this node's own gave way: %+v", res)
		}
		if _, err := n.Primary().Signer.Revoke(t.Context(), api.RevokeRequest{Target: "me/app:2"}); err != nil {
			t.Fatal(err)
		}
		if res := fixture.Collect(t, n, 0); res.Images != 1 || layersOn(n, published) != 0 {
			t.Errorf("what was revoked does not give way: %+v", res)
		}
	})
}
