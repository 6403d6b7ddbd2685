package main_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/exchange"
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
		p, err := alice.Exchange().Publish(t.Context(), exchange.PublishRequest{Source: "oci:" + l.Dir, As: "me/app:1", Readme: text}, nil)
		if err != nil {
			t.Fatal(err)
		}
		reads := func(n *testnet.Node, who string) {
			t.Helper()
			testnet.AwaitNil(t, who+" to read it", func() error {
				r, err := n.Exchange().Readme(t.Context(), p.Magnet)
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
			nodes.Hostile().Answer(exchange.OpReadme, func([]byte) ([]byte, error) {
				if i%2 == 0 {
					<-wait
				}
				return bytes.Repeat([]byte("x"), 20), nil
			}).Connect(bob)
		}
		const text = "what alice wrote ..."
		l := testnet.Image{Seed: 62, Layers: []int64{100}}.Lay(t)
		p, err := alice.Exchange().Publish(t.Context(), exchange.PublishRequest{Source: "oci:" + l.Dir, As: "me/app:1", Readme: text}, nil)
		if err != nil {
			t.Fatal(err)
		}
		bob.AwaitSearch("app", p.Digest)
		r, err := bob.Exchange().Readme(t.Context(), p.Magnet)
		if err != nil || strings.TrimSpace(r.Text) != text {
			t.Errorf("got %q, %v", r.Text, err)
		}
	})
}
