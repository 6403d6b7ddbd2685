package scenarios

import (
	"fmt"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// A node either reads a revocation at the end of a long log, or says that it cannot.
func TestThreatRevocationBeyondQuota(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 4).Configure(func(i int, cfg *node.Config) {
			cfg.Quota.Base = quota.Room{Entries: 3, Bytes: 1 << 20}
			if i == 3 {
				cfg.Quota.Max = cfg.Quota.Base
			}
		}).Start().Connect().AwaitPeers(3)
		alice, user, bystander, capped := net.Node(0), net.Node(1), net.Node(2), net.Node(3)
		publish := func(i int) api.Published {
			return alice.Publish(fmt.Sprint("app:", i), testnet.Image{Seed: uint64(i), Layers: []int64{100}})
		}
		first, last := publish(1), publish(2)
		bad, good := first.Author+"/app:1", first.Author+"/app:2"
		bystander.AwaitSearch("app", last.Digest)
		user.Fetch(bad)
		capped.Fetch(bad)
		if publish(3).QuotaWarning == "" {
			t.Error("the author is not warned")
		}
		if _, err := alice.Primary().Signer.Revoke(t.Context(), api.RevokeRequest{Target: "me/app:1", Reason: "bug 7"}); err != nil {
			t.Fatal(err)
		}
		awaitRefusal := func(n *testnet.Node, name, reason string) {
			t.Helper()
			testnet.Await(t, n.String()+" to say "+reason, func() bool {
				v, err := n.Primary().Verifier.VerifyImage(t.Context(), api.VerifyRequest{Target: name}, nil)
				return err == nil && !v.Verdict.Accepted && strings.Contains(fmt.Sprint(v.Verdict), reason)
			})
		}
		awaitRefusal(user, bad, "bug 7")
		awaitRefusal(capped, bad, "bug 7") // from the DHT
		awaitRefusal(capped, good, "over quota")
		if _, err := capped.TryFetch(good, ""); err == nil {
			t.Error("a node with an incomplete log hands out the image")
		}
		awaitRefusal(bystander, good, "over quota")
		bystander.Fetch(good)
		awaitRefusal(bystander, bad, "bug 7")
	})
}
