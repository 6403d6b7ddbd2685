package scenarios

import (
	"fmt"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// A node without any space for strangers gets their logs on demand. It keeps those that its user needs, and learns of a
// revocation that it missed while it was off.
func TestLogsBeyondTheBudget(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 3).Configure(func(i int, cfg *node.Config) {
			if i == 0 {
				cfg.LogBudget = 1
			}
		}).Start().Connect().AwaitPeers(2)
		laptop, alice, bob := net.Node(0), net.Node(1), net.Node(2)
		app := alice.Publish("app:1", testnet.Image{Seed: 1, Layers: []int64{100}})
		tool := bob.Publish("tool:1", testnet.Image{Seed: 2, Layers: []int64{100}})
		testnet.Await(t, "logs to be left out", func() bool { return laptop.Primary().Quotas.Limits().Partial })
		if n := laptop.Primary().Quotas.Limits().Authors; n != 0 {
			t.Fatalf("%d logs are stored", n)
		}
		laptop.Fetch(app.Magnet)
		testnet.AwaitNil(t, "a left-out image to be shown", func() error {
			_, err := laptop.Primary().Actions.Images.Show(t.Context(), tool.Author+"/tool:1")
			return err
		})

		laptop.Stop()
		if _, err := alice.Primary().Signer.Revoke(t.Context(), api.RevokeRequest{Target: "me/app:1", Reason: "bug 7"}); err != nil {
			t.Fatal(err)
		}
		laptop.Start().Connect(bob)
		testnet.Await(t, "the stranger's log to be evicted", func() bool { return laptop.Primary().Quotas.Limits().GivenUp == 1 })
		if _, err := laptop.Primary().Ledger.Head(ledger.AuthorID(app.Author)); err != nil {
			t.Fatalf("the log of a fetched image: %v", err)
		}
		testnet.Await(t, "the revocation", func() bool {
			v, err := laptop.Primary().Verifier.VerifyImage(t.Context(), api.VerifyRequest{Target: app.Author + "/app:1"}, nil)
			return err == nil && strings.Contains(fmt.Sprint(v.Verdict), "bug 7")
		})
		laptop.Fetch(tool.Author + "/tool:1")
	})
}
