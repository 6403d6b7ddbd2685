//go:build long

package scenarios

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// Each history revokes one image, at the same index, and moves one tag. A node has only one of them in its log.
func TestThreatForkUndoesRevocation(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 3).Start().Connect().AwaitPeers(2)
		alice, server, deceived := net.Node(0), net.Node(1), net.Node(2)
		images := map[string]api.Published{}
		for i, tag := range []string{"bad", "bad-there", "moved", "moved-there", "good"} {
			images[tag] = alice.Publish("app:"+tag, fixture.TinyImage(uint64(i)))
			server.Fetch(images[tag].Magnet)
		}
		author := images["good"].Author
		id, other := ledger.AuthorID(author), alice.Steal()
		fixture.AwaitSameLog(t, author, 6, net.Nodes()...)
		deceived.Stop()
		if _, err := alice.Primary().Signer.Revoke(t.Context(), api.RevokeRequest{Target: "me/app:bad"}); err != nil {
			t.Fatal(err)
		}
		alice.Publish("app:moved", fixture.TinyImage(10))
		fixture.AwaitSameLog(t, author, 8, alice, server)
		alice.Stop()
		server.Stop()

		revoke := &ledger.Revoke{Repo: "app", Tag: "bad-there"}
		if _, err := other.Append(t.Context(), id, signingKeys(t, alice), revoke); err != nil {
			t.Fatal(err)
		}
		last, copied := other.Release(testnet.Invent("app", "moved-there")), net.Hostile()
		other.Serve(copied)
		copied.Connect(deceived.Start()).Gossip(last.Encode())
		fixture.AwaitSameLog(t, author, 8, deceived)
		server.Start().Connect(deceived)
		awaitStands(t, server, id, 6)
		time.Sleep(10 * time.Second)

		check := func(n *testnet.Node) {
			t.Helper()
			for _, tag := range []string{"bad", "bad-there"} {
				n.Refuses(images[tag].Magnet, ledger.RuleUnrevoked)
				for _, reference := range []string{tag, images[tag].Digest} {
					fixture.WantRegistryResponse(t, n, author+"/app/manifests/"+reference, http.StatusForbidden, "revokes")
				}
				testnet.Await(t, "search to leave it out", func() bool { return !n.Finds("app", images[tag].Digest) })
			}
			for _, tag := range []string{"moved", "moved-there"} {
				n.Refuses(author+"/app:"+tag, ledger.RuleLatest)
				fixture.WantRegistryResponse(t, n, author+"/app/manifests/"+tag, http.StatusForbidden, "The tag moved")
				n.Fetch(author + "/app@" + images[tag].Digest)
			}
			n.Fetch(author + "/app:good")
		}
		check(server)
		check(deceived)
		server.Stop()
		newcomer := net.Add(deceived)
		check(newcomer)
		newcomer.Stop()
		deceived.Stop()
		check(server.Start())

		alice.Start().Connect(server)
		awaitStands(t, alice, id, 6)
		got, err := alice.Primary().Actions.Keys.RecoverKeys(t.Context(), api.RecoverRequest{})
		if err != nil || !slices.Equal(got.SignedAgain, []uint64{6, 1006}) {
			t.Fatalf("recovered %+v, %v", got, err)
		}
		if m := got.MovedBack; len(m) != 2 || m[0].Ref != "me/app:moved" || m[0].OtherHistory ||
			m[1].To != images["moved-there"].Digest || !m[1].OtherHistory {
			t.Errorf("the tags that moved back: %+v", m)
		}
		deceived.Start().Connect(server)
		fixture.AwaitSameLog(t, author, got.Size, alice, server, deceived)
		for _, n := range []*testnet.Node{server, deceived} {
			n.Refuses(images["bad"].Magnet, ledger.RuleUnrevoked)
			n.Refuses(images["bad-there"].Magnet, ledger.RuleUnrevoked)
			n.Fetch(author + "/app:moved-there")
		}
	})
}
