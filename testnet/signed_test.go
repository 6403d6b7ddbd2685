package main_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/exchange"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// trusting is a node whose user trusts people and has rules.
type trusting struct {
	*testnet.Node
	t *testing.T
}

func trusts(t *testing.T, n *testnet.Node, people map[string]*testnet.Node) trusting {
	t.Helper()
	for name, who := range people {
		if _, err := n.Exchange().Trust(t.Context(), exchange.TrustRequest{Name: name, Keys: []string{author(t, who)}}); err != nil {
			t.Fatal(err)
		}
	}
	return trusting{n, t}
}

func author(t *testing.T, n *testnet.Node) string {
	t.Helper()
	s, err := n.Exchange().Author(t.Context(), "me")
	if err != nil {
		t.Fatal(err)
	}
	return s.Author
}

func (n trusting) requires(signatures int, images string) {
	n.t.Helper()
	if _, err := n.Exchange().Require(n.t.Context(), exchange.TrustRule{Images: images, Signatures: signatures}); err != nil {
		n.t.Fatal(err)
	}
}

// pull asks for the manifest as a client of the registry does.
func (n trusting) pull(target string) error {
	ctx, cancel := testnet.Deadline(n.t)
	defer cancel()
	_, err := n.Exchange().Pull(ctx, exchange.PullRequest{Target: target, Peek: true})
	return err
}

func (n trusting) refuses(what, target, says string) {
	n.t.Helper()
	if err := n.pull(target); !errors.Is(err, exchange.ErrRejected) || !strings.Contains(err.Error(), says) {
		n.t.Errorf("%s, %s: %v, want a refusal with %q", n, what, err, says)
	}
}

// goesOnRefusing awaits a new reason: the last refusal stands for a moment after the news has come.
func (n trusting) goesOnRefusing(what, target, says string) {
	n.t.Helper()
	testnet.Await(n.t, what, func() bool {
		err := n.pull(target)
		if !errors.Is(err, exchange.ErrRejected) {
			n.t.Fatalf("%s, %s: %v, want a refusal", n, what, err)
		}
		return strings.Contains(err.Error(), says)
	})
}

func (n trusting) awaitRefusal(what, target, says string) {
	n.t.Helper()
	testnet.Await(n.t, what, func() bool {
		err := n.pull(target)
		return errors.Is(err, exchange.ErrRejected) && strings.Contains(err.Error(), says)
	})
}

func (n trusting) awaitPull(what, target string) {
	n.t.Helper()
	testnet.AwaitNil(n.t, what, func() error { return n.pull(target) })
}

func endorse(t *testing.T, n *testnet.Node, target string) exchange.Said {
	t.Helper()
	ctx, cancel := testnet.Deadline(t)
	defer cancel()
	said, err := n.Exchange().Endorse(ctx, exchange.EndorseRequest{Target: target})
	if err != nil {
		t.Fatalf("endorsing %s on %s: %v", target, n, err)
	}
	return said
}

// Two of three must have signed an image: its publisher is one, and an endorsement of this
// image in this repository another, wherever it was made and whoever was away; until it is
// taken back.
func TestTwoOfThreeSign(t *testing.T) {
	t.Parallel()
	net := testnet.New(t, 4).Start().Connect().AwaitPeers(3)
	alice, bob, carol := net.Node(0), net.Node(1), net.Node(2)
	people := map[string]*testnet.Node{"alice": alice, "bob": bob, "carol": carol}
	user := trusts(t, net.Node(3), people)
	img := testnet.Image{Seed: 51, Layers: []int64{1000}}.Lay(t)
	one := alice.PublishLayout("app:1", img)
	alice.PublishLayout("copy:1", img)
	two := alice.Publish("app:2", testnet.Image{Seed: 52, Layers: []int64{1000}})
	app := one.Author + "/app"
	user.requires(2, one.Author+"/*")
	user.AwaitSearch("app", one.Digest)
	bob.AwaitSearch("app", two.Digest)
	carol.AwaitSearch("app", two.Digest)

	user.refuses("only its publisher", app+":1", "Signed by alice, and 2 are needed")
	endorse(t, bob, one.Author+"/copy:1")
	endorse(t, bob, app+":2")
	user.awaitPull("bob's word on another digest", app+":2")
	user.goesOnRefusing("bob signed another repository and another digest", app+":1", "bob did not")

	user.Stop()
	endorse(t, carol, app+":1")
	user.Start()
	user.Connect(alice)
	user.awaitPull("what carol said meanwhile", app+":1")

	stranger := trusts(t, net.Add(carol), people) // has met neither of them
	stranger.requires(2, one.Author+"/*")
	if err := stranger.pull(app + ":1"); err != nil {
		t.Errorf("a new node's first pull: %v", err)
	}

	if _, err := carol.Exchange().Revoke(t.Context(), exchange.RevokeRequest{Target: one.Digest, Reason: "overlooked something"}); err != nil {
		t.Fatal(err)
	}
	user.awaitRefusal("carol taking it back", app+":1", `revokes it, saying "overlooked something"`)
	for _, n := range []*testnet.Node{alice, bob, carol} {
		n.Stop()
	}
	user.Restart()
	user.refuses("alone, after a restart", app+":1", "overlooked something")
	if err := user.pull(app + ":2"); err != nil {
		t.Errorf("alone, what two signed: %v", err)
	}
}

// An image of another registry is signed by its name there and its digest, and refused until
// it is.
func TestSignedInAnotherRegistry(t *testing.T) {
	t.Parallel()
	net := testnet.New(t, 3).Start().Connect().AwaitPeers(2)
	origin, bob := net.Node(0), net.Node(1)
	user := trusts(t, net.Node(2), map[string]*testnet.Node{"bob": bob})
	p := origin.Publish("app:1", testnet.Image{Seed: 53, Layers: []int64{1000}})
	name := origin.Addresses().Registry + "/me/app"
	user.AwaitSearch("other", bob.Publish("other:1", testnet.Image{Seed: 54, Layers: []int64{1000}}).Digest)
	user.requires(1, name)
	user.refuses("unsigned", name+":1", "bob did not")
	said := endorse(t, bob, name+":1")
	if want := name + "@" + p.Digest; said.Image != want {
		t.Errorf("signed %s, want %s", said.Image, want)
	}
	user.awaitPull("bob's signature", name+":1")
	if err := user.pull(name + "@" + p.Digest); err != nil {
		t.Errorf("by digest: %v", err)
	}
	origin.Stop()
	if again := endorse(t, bob, name+"@"+p.Digest); !again.Existed {
		t.Errorf("signed again, while the registry is away: %+v", again)
	}
}
