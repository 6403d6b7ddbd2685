//go:build long

package scenarios

import (
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

func TestRemoteSearchShowsTextsOfRevokedTag(t *testing.T) {
	for name, entries := range map[string]int64{"whole log": 100, "excerpt": 4} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				n := &indexedNet{Net: testnet.New(t, 3), t: t}
				n.Configure(func(i int, cfg *node.Config) {
					cfg.FullIndex = i == 1
					if cfg.FullIndex {
						cfg.Quota.Max = quota.Room{Entries: entries, Bytes: 1 << 20}
					}
					if i == 2 {
						cfg.LogBudget = 1
					}
				}).Start().Connect().AwaitPeers(2)
				n.alice, n.index, n.laptop = n.Node(0), n.Node(1), n.Node(2)
				n.alice.PublishLayout("tool:1", smallImage(t, 6506))
				first := publishWithTexts(t, n.alice)
				revokeOwn(t, n.alice, "me/app:1")
				second := n.alice.Publish("app:2", fixture.TinyImage(2))
				indexFinds := func() bool {
					found, _, _ := clientOf(n.index).Search(t.Context(), api.SearchRequest{Query: "walrus"})
					return len(found) == 1 && found[0].Digest == second.Digest
				}
				testnet.Await(t, "the index node to find the words", indexFinds)
				for _, query := range []string{"walrus", "app"} {
					for _, group := range []bool{true, false} {
						f := n.awaitRemote(api.SearchRequest{Query: query, Group: group}, 1)[0]
						if f.Digest != second.Digest || f.Title != "Clock" || f.Description != "walrus" {
							t.Errorf("%s finds %s with the texts %q and %q", query, f.Ref, f.Title, f.Description)
						}
					}
				}
				if _, err := n.laptop.Primary().Ledger.Head(ledger.AuthorID(first.Author)); err == nil {
					t.Error("the laptop has the log, so it needed no index node")
				}

				revokeOwn(t, n.alice, first.Digest)
				testnet.Await(t, "the index node to drop the words", func() bool { return !indexFinds() })
				n.awaitRemote(api.SearchRequest{Query: "walrus"}, 0)
			})
		})
	}
}
