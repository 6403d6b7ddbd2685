package scenarios

import (
	"testing"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// While a registry is down, LAN peers supply the signatures that the trust policy requires.
func TestSiteTellsWhoSigned(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		signed, bare := testnet.Image{Seed: 97, Layers: []int64{5000}}.Lay(t), testnet.Image{Seed: 98, Layers: []int64{5000}}.Lay(t)
		o.Push(signed, "signed")
		o.Push(bare, "bare")
		key, name := o.Sign(signed), o.Host+"/org/app"
		net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		a := fixture.NewPuller(t, net.Node(0))
		a.Pull(name + ":bare")
		users := []fixture.TrustingNode{fixture.Trust(t, net.Node(0), nil), fixture.Trust(t, net.Node(1), nil)}
		for _, user := range users {
			if _, err := user.Primary().Actions.People.Trust(t.Context(), api.TrustRequest{Name: "alice", Keys: []string{key}}); err != nil {
				t.Fatal(err)
			}
			user.Require(1, name)
		}
		if err := users[0].Pull(name + ":signed"); err != nil {
			t.Fatal(err)
		}
		o.Server.Close()
		users[1].AwaitPull("an image whose signature a neighbour knows", name+"@"+signed.Root.Digest.String())
		if err := users[1].Pull(name + "@" + bare.Root.Digest.String()); err == nil {
			t.Error("an image that nobody signed is let in")
		}
	})
}
