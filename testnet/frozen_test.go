package main_test

import (
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/exchange"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// Each history revokes one image, at the same index, and moves one tag. A node has only one of them in its log.
func TestThreatForkUndoesRevocation(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 3).Start().Connect().AwaitPeers(2)
		alice, server, deceived := net.Node(0), net.Node(1), net.Node(2)
		images := map[string]exchange.Published{}
		for i, tag := range []string{"bad", "bad-there", "moved", "moved-there", "good"} {
			images[tag] = alice.Publish("app:"+tag, fixture.TinyImage(uint64(i)))
			server.Fetch(images[tag].Magnet)
		}
		author := images["good"].Author
		id, other := ledger.AuthorID(author), alice.Steal()
		fixture.AwaitSameLog(t, author, 6, net.Nodes()...)
		deceived.Stop()
		if _, err := alice.Exchange().Revoke(t.Context(), exchange.RevokeRequest{Target: "me/app:bad"}); err != nil {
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
		got, err := alice.Exchange().RecoverKeys(t.Context(), exchange.RecoverRequest{})
		if err != nil || !slices.Equal(got.SignedAgain, []uint64{6, 1006}) {
			t.Fatalf("recovered %+v, %v", got, err)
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

func signingKeys(t testing.TB, n *testnet.Node) []ledger.Key {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(n.Home(), "author", "signing.key"))
	if err != nil {
		t.Fatal(err)
	}
	key, err := ledger.ParsePrivate(b)
	if err != nil {
		t.Fatal(err)
	}
	return []ledger.Key{key}
}

// The founder removes a member, and later signs from a backup. Dave has only the backup's history.
func TestThreatForkUndoesRevocationOfMember(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		c := newCompany(t)
		bob, carol, dave := c.hire("bob"), c.hire("carol"), c.hire("dave")
		forErin := c.invite(api.InviteRequest{Name: "erin"})
		isRemoved := func(n *testnet.Node) bool {
			all, err := clientOf(n).Members(t.Context(), "acme")
			return err == nil && slices.ContainsFunc(all, func(m api.NetworkMember) bool {
				return m.Name == "bob" && strings.HasPrefix(m.State, "removed")
			})
		}
		time.Sleep(10 * time.Second)
		bob.Stop()
		dave.Stop()
		c.alice.Stop()
		backup := c.alice.Backup()
		c.alice.Start().Connect(carol)
		c.remove("bob")
		testnet.Await(t, "carol to hear of the removal", func() bool { return isRemoved(carol) })
		carol.Stop()
		c.alice.Stop()
		c.alice.Restore(backup).Start().Connect(dave.Start())
		dave.AwaitSearch("app", c.alice.Publish("app:1", fixture.TinyImage(1)).Digest)
		c.alice.Stop()

		carol.Start().Connect(dave)
		testnet.Await(t, "dave to hear of the removal", func() bool { return isRemoved(dave) })
		carol.Stop()
		if !isRemoved(dave.Restart()) {
			t.Error("a restart admits bob again")
		}
		erin := c.join(forErin, func(cfg *node.Config) { cfg.Bootstrap = []string{dave.Addr()} })
		testnet.Await(t, "a newcomer to hear of the removal", func() bool { return isRemoved(erin) })

		c.alice.Start().Connect(dave)
		testnet.Await(t, "the founder to hear of the removal", func() bool { return isRemoved(c.alice) })
		got, err := c.alice.Exchange().RecoverKeys(t.Context(), exchange.RecoverRequest{})
		if err != nil {
			t.Fatal(err)
		}
		fixture.AwaitSameLog(t, got.Author, got.Size, c.alice, dave)
		if !isRemoved(c.alice) || !isRemoved(dave.Restart()) {
			t.Errorf("the recovery admits bob again: %+v", got.Protective)
		}
	})
}

// The only custodian is replaced every half minute, long before it would republish.
func TestThreatWithheldRevocationInChurn(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 3).Configure(func(_ int, cfg *node.Config) { cfg.LogBudget = 1 }).Start().Connect()
		custodian, alice, bob := net.Node(0), net.Node(1), net.Node(2)
		bad := alice.Publish("app:1", fixture.TinyImage(1))
		bob.Fetch(bad.Magnet)
		bob.Stop()
		if _, err := alice.Exchange().Revoke(t.Context(), exchange.RevokeRequest{Target: "me/app:1"}); err != nil {
			t.Fatal(err)
		}
		alice.Stop()
		for range 3 {
			next := net.Add(custodian)
			time.Sleep(30 * time.Second)
			custodian.Stop()
			custodian = next
		}
		bob.Start().Connect(custodian)
		testnet.Await(t, "the returning holder to refuse it", func() bool { return !mayServe(t, bob, bad) })
	})
}
