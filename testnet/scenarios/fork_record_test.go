package scenarios

import (
	"testing"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// An author gossips one history and puts a conflicting one into the DHT. Once one node finds it, all nodes freeze the
// log.
func TestForkedRecordConvicts(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 4).Start().Connect().AwaitPeers(3)
		author := testnet.NewAuthor(t)
		first, second := author.History(), author.History()
		shown := first.Release(testnet.Invent("app", "1"))
		teller := net.Hostile()
		first.Serve(teller)
		teller.Connect(net.Node(0)).Gossip(shown.Encode())
		for _, n := range net.Nodes() {
			n.AwaitSearch("app", testnet.Invent("app", "1").Image.Digest.String())
		}
		hidden := testnet.Invent("app", "forked")
		record := second.Release(hidden)
		forker := net.Hostile()
		for _, n := range net.Nodes()[1:] {
			net.CutPeer(n, forker.ID())
		}
		forker.Connect(net.Node(0))
		// That it is refused is an error for who put it.
		_ = forker.Host.PutValue(t.Context(), "/release/"+hidden.Infohash+"/"+string(author.ID), record.Encode())
		for _, n := range net.Nodes() {
			awaitFrozen(t, n, author.ID)
		}
	})
}
