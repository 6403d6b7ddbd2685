package scenarios

import (
	"net/http"
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// noticeInterval shortens the life of notices to four minutes.
const noticeInterval = time.Minute

// startWithoutLogSpace starts nodes that keep no stranger's log. They know each other through node 0.
func startWithoutLogSpace(t *sim.T, n int) *testnet.Net {
	net := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) {
		cfg.LogBudget, cfg.Reannounce = 1, noticeInterval
	}).Start()
	for range n - 1 {
		net.Add(net.Node(0))
	}
	time.Sleep(10 * time.Second)
	return net
}

func mayServe(t *sim.T, n *testnet.Node, p api.Published) bool {
	_, err := n.Primary().Fetch(t.Context(), api.FetchRequest{Target: p.Magnet, Timeout: time.Second}, nil)
	return err == nil
}

func TestFirstFetchOfStoredImageAsksForNotices(t *testing.T) {
	withMissedRevocation(t, func(_ *sim.T, bob *testnet.Node, bad api.Published) {
		bob.Refuses(bad.Magnet, ledger.RuleUnrevoked)
	})
}

func TestFirstPullOfStoredImageAsksForNotices(t *testing.T) {
	withMissedRevocation(t, func(t *sim.T, bob *testnet.Node, bad api.Published) {
		fixture.WantRegistryResponse(t, bob, bad.Author+"/app/manifests/1", http.StatusForbidden, "revokes app:1")
	})
}

// withMissedRevocation gives Bob an image's bytes from his own release, and Alice's log from before her revocation.
func withMissedRevocation(t *testing.T, check func(t *sim.T, bob *testnet.Node, bad api.Published)) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 4).Configure(func(i int, cfg *node.Config) {
			if i != 2 {
				cfg.LogBudget = 1
			}
		}).Start().Connect()
		alice, bob, image := net.Node(1), net.Node(2), testnet.Image{Seed: 1, Layers: []int64{100}}
		time.Sleep(10 * time.Second)
		bad := alice.Publish("app:1", image)
		testnet.Await(t, "Alice's log", func() bool { return bob.Finds("app", bad.Digest) })
		bob.Publish("copy:1", image)
		bob.Stop()
		if _, err := alice.Primary().Signer.Revoke(t.Context(), api.RevokeRequest{Target: "me/app:1"}); err != nil {
			t.Fatal(err)
		}
		alice.Stop()
		time.Sleep(time.Minute) // gossip forgets the revocation
		bob.Start().Connect(net.Node(0))
		check(t, bob, bad)
	})
}

// Evidence of a fork reaches a holder that was offline, although no node with the log is left.
func TestForkOutlivesItsWitnesses(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := startWithoutLogSpace(t, 4)
		alice, bob, carol := net.Node(1), net.Node(2), net.Node(3)
		first := alice.Publish("app:1", testnet.Image{Seed: 1, Layers: []int64{100}})
		thief := alice.Steal()
		second := alice.Publish("app:2", testnet.Image{Seed: 2, Layers: []int64{100}})
		bob.Fetch(second.Magnet)
		carol.Fetch(first.Magnet)
		bob.Stop()
		alice.Stop()
		net.Hostile().Connect(carol).Gossip(thief.Release(ledgertest.Release("app", "2", 7)).Encode())
		testnet.Await(t, "the fork", func() bool { return carol.Log("log is frozen") })
		time.Sleep(time.Second)
		carol.Stop()
		bob.Start().Connect(net.Node(0))
		testnet.Await(t, "the returning holder to refuse the release", func() bool { return !mayServe(t, bob, second) })
	})
}

// A cached pull waits for nobody, also when the network is silent.
func TestCachedPullDoesNotWaitForNotices(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		alice, bob := fullMember(w, "public"), fullMember(w, "private")
		app := alice.Publish("app:1", 100)
		bob.Skopeo().Pull(app.Name).WantImage(app)
		time.Sleep(2 * time.Minute) // the first lookup is too old to serve again
		defer alice.Freeze()()
		began := time.Now()
		bob.Skopeo().Pull(app.Name).WantImage(app)
		if took := time.Since(began); took > 100*time.Millisecond {
			t.Errorf("it took %v", took)
		}
	})
}
