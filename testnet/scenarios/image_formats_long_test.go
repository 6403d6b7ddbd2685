//go:build long

package scenarios

import (
	"testing"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// TestShapes sends each shape of image from the node that publishes it through a
// second node to a third one, which exports it.
func TestShapes(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 3).Start().Connect().AwaitPeers(2)
		for name, img := range shapes(t) {
			t.Log(name)
			relay(t, net, "shape/"+name+":1", img.Lay(t))
		}
	})
}
