package scenarios

import (
	"bytes"
	"net/http"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// A README is fetched with its image, and served by every node that has the image.
func TestReadmeTravels(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		nodes := testnet.New(t, 3).Start()
		alice, bob, carol := nodes.Node(0), nodes.Node(1), nodes.Node(2)
		bob.Connect(alice)
		const text = "# app\n\nTells the time.\n"
		l := testnet.Image{Seed: 61, Layers: []int64{1 << 20}}.Lay(t)
		p, err := alice.Primary().Actions.Images.Publish(t.Context(), api.PublishRequest{Source: "oci:" + l.Dir, As: "me/app:1", Readme: text}, nil)
		if err != nil {
			t.Fatal(err)
		}
		reads := func(n *testnet.Node, who string) {
			t.Helper()
			testnet.AwaitNil(t, who+" to read it", func() error {
				r, err := n.Primary().Images.Readme(t.Context(), p.Magnet)
				if err == nil && r.Text != text {
					t.Fatalf("%s reads %q", who, r.Text)
				}
				return err
			})
		}
		bob.AwaitSearch("app", p.Digest)
		reads(bob, "who does not have the image")
		bob.Fetch(p.Magnet)
		alice.Stop()
		bob.Restart()
		fixture.Collect(t, bob, -1)
		reads(bob, "who has it, after a restart and a collection,")
		carol.Connect(bob)
		carol.Fetch(p.Magnet)
		bob.Stop()
		reads(carol, "who has it from the second")
	})
}

// Peers that send a wrong README, or none, only cause a delay.
func TestReadmeFromLiars(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		nodes := testnet.New(t, 2).Start().Connect()
		alice, bob := nodes.Node(0), nodes.Node(1)
		wait := make(chan struct{})
		defer close(wait)
		for i := range 4 {
			nodes.Hostile().Answer(peers.OpReadme, func([]byte) ([]byte, error) {
				if i%2 == 0 {
					<-wait
				}
				return bytes.Repeat([]byte("x"), 20), nil
			}).Connect(bob)
		}
		const text = "what alice wrote ..."
		l := testnet.Image{Seed: 62, Layers: []int64{100}}.Lay(t)
		p, err := alice.Primary().Actions.Images.Publish(t.Context(), api.PublishRequest{Source: "oci:" + l.Dir, As: "me/app:1", Readme: text}, nil)
		if err != nil {
			t.Fatal(err)
		}
		bob.AwaitSearch("app", p.Digest)
		r, err := bob.Primary().Images.Readme(t.Context(), p.Magnet)
		if err != nil || strings.TrimSpace(r.Text) != text {
			t.Errorf("got %q, %v", r.Text, err)
		}
	})
}

// A later release shows the title, description and README of the first, also where the first has never been.
func TestRepositoryKeepsItsDescription(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		nodes, ctx := testnet.New(t, 3).Configure(func(_ int, cfg *node.Config) { forGuests(cfg) }).Start(), t.Context()
		alice, bob, carol := nodes.Node(0), nodes.Node(1), nodes.Node(2)
		first, err := alice.Primary().Actions.Images.Publish(ctx, api.PublishRequest{
			Source: "oci:" + fixture.TinyImage(1).Lay(t).Dir, As: "me/app:latest",
			Title: "Clock", Description: "Shows the time", Readme: "# Clock",
		}, nil)
		if err != nil {
			t.Fatal(err)
		}
		second := alice.Publish("app:latest", testnet.Image{Seed: 2, Layers: []int64{100}})
		proxyOf{t, alice}.gets("/app:latest", http.StatusOK, "Shows the time", ">Clock</h")
		bob.Connect(alice)
		bob.Fetch(second.Magnet)
		alice.Stop()
		bob.Restart()
		fixture.Collect(t, bob, -1)

		carol.Connect(bob)
		carol.AwaitSearch("time", second.Digest)
		s, err := carol.Primary().Actions.Images.Show(ctx, second.Magnet)
		if err != nil || s.Title != "Clock" || s.Description != "Shows the time" || s.Readme == nil {
			t.Errorf("shown: %+v, %v", s, err)
		}
		if r, err := carol.Primary().Images.Readme(ctx, second.Magnet); err != nil || r.Text != "# Clock" {
			t.Errorf("the README: %+v, %v", r, err)
		}

		alice.Start().Connect(carol)
		if _, err := alice.Primary().Signer.Revoke(ctx, api.RevokeRequest{Target: first.Digest}); err != nil {
			t.Fatal(err)
		}
		testnet.Await(t, "search to drop the revoked text", func() bool { return !carol.Finds("time", second.Digest) })
		if s, err := carol.Primary().Actions.Images.Show(ctx, second.Magnet); err != nil || s.Title != "" || s.Readme != nil {
			t.Errorf("after the revocation: %+v, %v", s, err)
		}
	})
}
