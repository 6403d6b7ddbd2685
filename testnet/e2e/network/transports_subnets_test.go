//go:build e2e

package network

import (
	"testing"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/netns"
)

// Two subnets behind one NAT connect directly, and nobody sends packets for private addresses to the internet.
func TestTransportsSubnets(t *testing.T) {
	t.Parallel()
	lab := newRoadLab(t)
	relay := lab.public(netns.Link{})
	seed := lab.home(netns.Symmetric, "--bootstrap", relay.addr())
	stranger := lab.home(netns.Symmetric, "--bootstrap", relay.addr())
	subnet, err := seed.place.OtherSubnet()
	if err != nil {
		t.Fatal(err)
	}
	colleague := lab.run(subnet, "--reach", "private", "--bootstrap", relay.addr())
	layout := testnet.Image{Seed: 30, Layers: []int64{300_000}}.Lay(t)
	pub := seed.publish("app:1.0", layout)
	colleague.fetch(pub.Author+"/app:1.0", layout, nil)
	colleague.awaitRoad(seed, "tcp", false)
	stranger.fetch(pub.Author+"/app:1.0", layout, nil)
	if n := lab.StrayPackets(); n > 0 {
		t.Errorf("%d packets for private addresses reached the internet", n)
	}
}
