package main_test

import (
	"net/http"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// publishWithTexts publishes app:1 with a title, a description and a README.
func publishWithTexts(t testing.TB, n *testnet.Node) api.Published {
	t.Helper()
	p, err := n.Exchange().Publish(t.Context(), api.PublishRequest{
		Source: "oci:" + fixture.TinyImage(1).Lay(t).Dir, As: "me/app:1",
		Title: "Clock", Description: "walrus", Readme: "# Winding",
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func revokeOwn(t testing.TB, n *testnet.Node, target string) {
	t.Helper()
	if _, err := clientOf(n).Revoke(t.Context(), api.RevokeRequest{Target: target}); err != nil {
		t.Fatal(err)
	}
}

// wantTexts checks that n shows the texts of publishWithTexts for p.
func wantTexts(t testing.TB, n *testnet.Node, p api.Published) {
	t.Helper()
	s, err := n.Exchange().Show(t.Context(), p.Magnet)
	if err != nil || s.Title != "Clock" || s.Description != "walrus" {
		t.Errorf("Show = %q, %q, %v; want Clock and walrus", s.Title, s.Description, err)
	}
	if r, err := n.Exchange().Readme(t.Context(), p.Magnet); err != nil || r.Text != "# Winding" {
		t.Errorf("Readme = %q, %v; want # Winding", r.Text, err)
	}
}

func TestTextsOutlastRevokedTag(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		nodes := testnet.New(t, 2).Configure(func(_ int, cfg *node.Config) { forGuests(cfg) }).Start()
		alice, bob := nodes.Node(0), nodes.Node(1)
		first := publishWithTexts(t, alice)
		second := alice.Publish("app:2", fixture.TinyImage(2))
		revokeOwn(t, alice, "me/app:1")
		fixture.Collect(t, alice, -1)
		wantTexts(t, alice, second)
		proxyOf{t, alice}.gets("/app:2", http.StatusOK, "walrus", ">Winding</h")

		bob.Connect(alice)
		bob.AwaitSearch("walrus", second.Digest)
		wantTexts(t, bob, second)

		revokeOwn(t, alice, first.Digest)
		testnet.Await(t, "search to drop the revoked text", func() bool { return !bob.Finds("walrus", second.Digest) })
		if s, err := bob.Exchange().Show(t.Context(), second.Magnet); err != nil || s.Title != "" || s.Readme != nil {
			t.Errorf("after the digest was revoked: %+v, %v", s, err)
		}
	})
}

// For a while the repository has no image that could keep its README.
func TestTextsOutlastLastTag(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		alice := testnet.New(t, 1).Start().Node(0)
		publishWithTexts(t, alice)
		revokeOwn(t, alice, "me/app:1")
		fixture.Collect(t, alice, -1)
		fixture.Collect(t, alice, -1) // the records of collected documents go in the next run
		wantTexts(t, alice, alice.Publish("app:2", fixture.TinyImage(2)))
	})
}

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
				if _, err := n.laptop.Exchange().Ledger.Head(ledger.AuthorID(first.Author)); err == nil {
					t.Error("the laptop has the log, so it needed no index node")
				}

				revokeOwn(t, n.alice, first.Digest)
				testnet.Await(t, "the index node to drop the words", func() bool { return !indexFinds() })
				n.awaitRemote(api.SearchRequest{Query: "walrus"}, 0)
			})
		})
	}
}
