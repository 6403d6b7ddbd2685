package scenarios

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// A node stores a log without proof of work only if its user knows the author.
func TestAuthorWithoutWork(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		l := newLine(t)
		author := testnet.Idler(t)
		history := author.History()
		release := history.Release(testnet.Invent("idle", "1"))
		history.Serve(l.hostile)
		before := l.front.Primary().Host.Stats().GossipIgnored
		l.hostile.Gossip(release.Encode())
		testnet.Await(t, "the entry to be ignored", func() bool { return l.front.Primary().Host.Stats().GossipIgnored > before })
		l.hearNothing(t, testnet.Invent("idle", "1"))
		if n := l.front.Primary().Quotas.QuotaStats().Refused[quota.TooLittleWork]; n == 0 {
			t.Error("no limit refused it")
		}
		metrics := metricsOf(t, l.front)
		if !strings.Contains(metrics, `dockchain_quota_refused_total{limit="work"}`) {
			t.Error("the metrics do not say what limits refused")
		}

		ctx, cancel := testnet.Deadline(t)
		defer cancel()
		if err := l.front.Primary().Actions.People.SetAlias(ctx, api.Alias{Name: "friend", Author: string(author.ID)}); err != nil {
			t.Fatal(err)
		}
		if err := l.front.Primary().Syncer.CatchUp(ctx, author.ID, l.hostile.ID()); err != nil {
			t.Errorf("catching up with a friend: %v", err)
		}
		l.front.AwaitSearch("idle", digestOf(t, release))
	})
}

func metricsOf(t testing.TB, n *testnet.Node) string {
	t.Helper()
	resp, err := http.Get("http://" + n.Addresses().API + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// An author's log is limited to the space that its proof of work earns, however the entries arrive. Other authors are
// unaffected.
func TestAuthorQuota(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Configure(func(_ int, cfg *node.Config) {
			cfg.Quota.Base = quota.Room{Entries: 5, Bytes: 1 << 20}
		}).Start().Connect().AwaitPeers(1)
		author := testnet.NewAuthor(t)
		history := author.History()
		var last *ledger.Proved
		for _, tag := range []string{"1", "2", "3", "4"} {
			last = history.Release(testnet.Invent("app", tag))
		}
		hostile := net.Hostile()
		history.Serve(hostile)
		hostile.Connect(net.Node(0)).Connect(net.Node(1)).Gossip(last.Encode())
		for _, n := range net.Nodes() {
			n.AwaitSearch("app", digestOf(t, last))
		}
		history.Release(testnet.Invent("app", "5"))
		ctx, cancel := testnet.Deadline(t)
		defer cancel()
		if err := net.Node(0).Primary().Syncer.CatchUp(ctx, author.ID, hostile.ID()); err == nil || !strings.Contains(err.Error(), "the limit is 5") {
			t.Errorf("catching up beyond the room: %v", err)
		}
		pub := net.Node(1).Publish("honest:1.0", testnet.Image{Seed: 3, Layers: []int64{10}})
		net.Node(0).AwaitSearch("honest", pub.Digest)
		if head, err := net.Node(0).Primary().Ledger.Head(author.ID); err != nil || head.Size != 5 {
			t.Errorf("%d entries are kept (%v), want 5", head.Size, err)
		}
	})
}

// Entries beyond a peer's rate limit are ignored.
func TestRateOfAPeer(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) {
			cfg.Quota.PeerEntries = quota.Rate{PerSecond: 0.001, Burst: 2}
		}).Start()
		hostile := net.Hostile().Connect(net.Node(0))
		for _, tag := range []string{"1", "2", "3", "4"} {
			history := testnet.NewAuthor(t).History()
			release := history.Release(testnet.Invent("app", tag))
			hostile.Gossip(release.Encode())
		}
		testnet.Await(t, "the rest to be ignored", func() bool {
			return net.Node(0).Primary().Quotas.QuotaStats().Refused[quota.PeerEntries] == 2
		})
	})
}
