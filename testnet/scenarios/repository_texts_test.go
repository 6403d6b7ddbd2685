package scenarios

import (
	"net/http"
	"testing"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// publishWithTexts publishes app:1 with a title, a description and a README.
func publishWithTexts(t testing.TB, n *testnet.Node) api.Published {
	t.Helper()
	p, err := n.Primary().Actions.Images.Publish(t.Context(), api.PublishRequest{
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
	s, err := n.Primary().Actions.Images.Show(t.Context(), p.Magnet)
	if err != nil || s.Title != "Clock" || s.Description != "walrus" {
		t.Errorf("Show = %q, %q, %v; want Clock and walrus", s.Title, s.Description, err)
	}
	if r, err := n.Primary().Images.Readme(t.Context(), p.Magnet); err != nil || r.Text != "# Winding" {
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
		if s, err := bob.Primary().Actions.Images.Show(t.Context(), second.Magnet); err != nil || s.Title != "" || s.Readme != nil {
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

func TestRepositoriesOfOneImageKeepTheirReadmes(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		nodes := testnet.New(t, 2).Start()
		alice, bob := nodes.Node(0), nodes.Node(1)
		first := publishWithTexts(t, alice)
		second := alice.Publish("app:2", fixture.TinyImage(2))
		legacy, err := alice.Primary().Actions.Images.Publish(t.Context(), api.PublishRequest{
			Source: "oci:" + fixture.TinyImage(1).Lay(t).Dir, As: "me/legacy:1", Readme: "# Legacy",
		}, nil)
		if err != nil {
			t.Fatal(err)
		}
		fixture.Collect(t, alice, -1)
		bob.Connect(alice)
		bob.AwaitSearch("legacy", legacy.Digest)
		for _, n := range []*testnet.Node{alice, bob} {
			wantTexts(t, n, first)
			wantTexts(t, n, second)
			if r, err := n.Primary().Images.Readme(t.Context(), legacy.Magnet); err != nil || r.Text != "# Legacy" {
				t.Errorf("Readme = %q, %v; want # Legacy", r.Text, err)
			}
		}
	})
}
