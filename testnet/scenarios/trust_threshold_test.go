package scenarios

import (
	"testing"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

func endorse(t testing.TB, n *testnet.Node, target string) api.Said {
	t.Helper()
	ctx, cancel := testnet.Deadline(t)
	defer cancel()
	said, err := n.Primary().Endorse(ctx, api.EndorseRequest{Target: target})
	if err != nil {
		t.Fatalf("endorsing %s on %s: %v", target, n, err)
	}
	return said
}

// A rule needs two of three signatures. The publisher counts as one, and an endorsement of the image in that
// repository as another until it is withdrawn, even if its author is offline.
func TestTwoOfThreeSign(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 4).Start().Connect().AwaitPeers(3)
		alice, bob, carol := net.Node(0), net.Node(1), net.Node(2)
		people := map[string]*testnet.Node{"alice": alice, "bob": bob, "carol": carol}
		user := fixture.Trust(t, net.Node(3), people)
		img := testnet.Image{Seed: 51, Layers: []int64{1000}}.Lay(t)
		one := alice.PublishLayout("app:1", img)
		alice.PublishLayout("copy:1", img)
		two := alice.Publish("app:2", testnet.Image{Seed: 52, Layers: []int64{1000}})
		app := one.Author + "/app"
		user.Require(2, one.Author+"/*")
		user.AwaitSearch("app", one.Digest)
		bob.AwaitSearch("app", two.Digest)
		carol.AwaitSearch("app", two.Digest)

		user.WantRefusal("only its publisher", app+":1", "Signed by alice, but the rule requires 2 signatures")
		endorse(t, bob, one.Author+"/copy:1")
		endorse(t, bob, app+":2")
		user.AwaitPull("bob's word on another digest", app+":2")
		user.AwaitRefusalChange("bob signed another repository and another digest", app+":1", "bob did not")

		user.Stop()
		endorse(t, carol, app+":1")
		user.Start()
		user.Connect(alice)
		user.AwaitPull("what carol said meanwhile", app+":1")

		stranger := fixture.Trust(t, net.Add(carol), people) // has met neither of them
		stranger.Require(2, one.Author+"/*")
		if err := stranger.Pull(app + ":1"); err != nil {
			t.Errorf("a new node's first pull: %v", err)
		}

		if _, err := carol.Primary().Signer.Revoke(t.Context(), api.RevokeRequest{Target: one.Digest, Reason: "overlooked something"}); err != nil {
			t.Fatal(err)
		}
		user.AwaitRefusal("carol taking it back", app+":1", `revokes it, saying "overlooked something"`)
		for _, n := range []*testnet.Node{alice, bob, carol} {
			n.Stop()
		}
		user.Restart()
		user.WantRefusal("alone, after a restart", app+":1", "overlooked something")
		if err := user.Pull(app + ":2"); err != nil {
			t.Errorf("alone, what two signed: %v", err)
		}
	})
}

// An upstream image is refused until it has been signed by its upstream name and digest.
func TestSignedInAnotherRegistry(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 3).Start().Connect().AwaitPeers(2)
		origin, bob := net.Node(0), net.Node(1)
		user := fixture.Trust(t, net.Node(2), map[string]*testnet.Node{"bob": bob})
		p := origin.Publish("app:1", testnet.Image{Seed: 53, Layers: []int64{1000}})
		name := origin.Addresses().Registry + "/me/app"
		user.AwaitSearch("other", bob.Publish("other:1", testnet.Image{Seed: 54, Layers: []int64{1000}}).Digest)
		user.Require(1, name)
		user.WantRefusal("unsigned", name+":1", "bob did not")
		said := endorse(t, bob, name+":1")
		if want := name + "@" + p.Digest; said.Image != want {
			t.Errorf("signed %s, want %s", said.Image, want)
		}
		user.AwaitPull("bob's signature", name+":1")
		if err := user.Pull(name + "@" + p.Digest); err != nil {
			t.Errorf("by digest: %v", err)
		}
		origin.Stop()
		if again := endorse(t, bob, name+"@"+p.Digest); !again.Existed {
			t.Errorf("signed again, while the registry is away: %+v", again)
		}
	})
}
