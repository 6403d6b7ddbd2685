package scenarios

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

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
		got, err := c.alice.Primary().Actions.Keys.RecoverKeys(t.Context(), api.RecoverRequest{})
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
		if _, err := alice.Primary().Signer.Revoke(t.Context(), api.RevokeRequest{Target: "me/app:1"}); err != nil {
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
