//go:build long

package scenarios

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// The author revokes and leaves. Then half of the nodes are replaced, over twice the life of a notice.
func TestThreatWithheldRevocation(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := startWithoutLogSpace(t, 20)
		entry, alice, bob, liar := net.Node(0), net.Node(1), net.Node(2), net.Hostile()
		bad := alice.Publish("app:1", testnet.Image{Seed: 1, Layers: []int64{100}})
		good := alice.Publish("app:2", testnet.Image{Seed: 2, Layers: []int64{100}})
		bob.Fetch(bad.Magnet)
		if v := fmt.Sprint(bob.Fetch(good.Magnet).Verdict); !strings.Contains(v, "no revocation as of 2026-") {
			t.Errorf("the verdict has no time: %s", v)
		}
		testnet.AwaitNil(t, "the release's record, which waits for Bob's copy of the log", func() error {
			infohash := testnet.InfohashOf(t, bad.Magnet).String()
			return errorOf(entry.Primary().Host.GetValue(t.Context(), "/release/"+infohash+"/"+bad.Author))
		})
		bob.Stop()
		release, err := alice.Primary().Ledger.Prove(t.Context(), ledger.AuthorID(bad.Author), 1)
		if err != nil {
			t.Fatal(err)
		}
		alice.Steal().Serve(liar, release) // it withholds all that follows
		alice.Publish("app:3", testnet.Image{Seed: 3, Layers: []int64{100}})
		req := api.RevokeRequest{Target: "me/app:1", Reason: "back door"}
		if _, err := alice.Primary().Signer.Revoke(t.Context(), req); err != nil {
			t.Fatal(err)
		}
		alice.Stop()
		for _, n := range net.Nodes()[10:20] {
			n.Stop()
			net.Add(entry)
			time.Sleep(50 * time.Second)
		}

		for range 3 {
			newcomer := net.Add(entry)
			liar.Connect(newcomer)
			if why := newcomer.Refuses(bad.Magnet, ledger.RuleUnrevoked); !strings.Contains(why, "back door") {
				t.Errorf("the reason is %q", why)
			}
			newcomer.Stop()
		}

		bob.Start().Connect(entry)
		began := time.Now()
		testnet.Await(t, "the returning holder to stop seeding", func() bool { return bob.Log("no longer seeded") })
		if took := time.Since(began); took > 30*time.Second || mayServe(t, bob, bad) || !mayServe(t, bob, good) {
			t.Errorf("after %v, it does not serve exactly the valid release", took)
		}
		t.Logf("the returning holder stopped after %v", time.Since(began))
		testnet.Await(t, "search to leave it out", func() bool { return !bob.Finds("app", bad.Digest) })
		net.Add(entry).Fetch(good.Author + "/app:2")

		for _, n := range net.Nodes() {
			if n.Node != nil {
				n.Stop()
			}
		}
		if mayServe(t, bob.Start(), bad) || !mayServe(t, bob, good) {
			t.Error("alone after a restart, it does not serve exactly the valid release")
		}
	})
}
