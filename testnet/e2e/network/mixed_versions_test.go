//go:build e2e

package network

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/netns"
)

// fullBudget leaves no space for strangers' logs.
const fullBudget = "--log-budget=1B"

func TestReleasedNodeAmongNewOnes(t *testing.T) {
	t.Parallel()
	lab := newRoadLab(t)
	indexNode := lab.join(fixture.Program(t), nil, "--full-index")
	laptop := lab.join(fixture.Program(t), indexNode, fullBudget)
	tool := laptop.release("tool:1", 1)
	indexNode.awaitFound(tool)

	old := lab.join(oldProgram(t), indexNode)
	old.awaitFound(tool) // by comparing logs
	old.fetch(tool.ref(), tool.layout, nil)
	app := old.release("app:1", 2)
	indexNode.awaitFound(app)

	laptop.awaitRemoteSearch("app", api.RemoteAnswered, 1)
	laptop.fetch(app.ref(), app.layout, nil)
	old.revoke(app, laptop, indexNode)
	laptop.revoke(tool, old, indexNode)
	checkNoPenalties(t, indexNode, laptop, old)
}

func TestNewNodeAmongReleasedOnes(t *testing.T) {
	t.Parallel()
	lab := newRoadLab(t)
	alice := lab.join(oldProgram(t), nil)
	bob := lab.join(oldProgram(t), alice, "--full-index")
	app := alice.release("app:1", 1)
	bob.awaitFound(app)

	laptop := lab.join(fixture.Program(t), bob, fullBudget)
	laptop.awaitRemoteSearch("app", api.RemoteAnswered, 1)
	laptop.fetch(app.ref(), app.layout, nil)
	laptop.awaitFound(alice.release("app:2", 2)) // it now keeps her log
	tool := laptop.release("tool:1", 3)
	bob.awaitFound(tool)
	bob.fetch(tool.ref(), tool.layout, nil)

	desktop := lab.join(fixture.Program(t), alice) // the default budget holds everything
	desktop.awaitFound(app)
	desktop.awaitFound(tool)
	alice.revoke(app, laptop, desktop)
	laptop.revoke(tool, alice, bob)
	checkNoPenalties(t, alice, bob, laptop, desktop)
}

// join starts program as a public node. Unless bootstrap is nil, it waits until the two are connected.
func (l *roadLab) join(program string, bootstrap *roadNode, args ...string) *roadNode {
	l.t.Helper()
	l.bin, args = program, append(args, "--mainline-dht=false")
	if bootstrap == nil {
		return l.public(netns.Link{}, args...)
	}
	n := l.public(netns.Link{}, append(args, "--bootstrap", bootstrap.addr())...)
	testnet.Await(l.t, "a connection", func() bool { return n.peer(bootstrap).Connected })
	return n
}

// A smallRelease is a published image with one small layer.
type smallRelease struct {
	author, name string
	layout       *testnet.Layout
}

func (r smallRelease) ref() string { return r.author + "/" + r.name }

func (n *roadNode) release(name string, seed uint64) smallRelease {
	n.lab.t.Helper()
	layout := testnet.Image{Seed: seed, Layers: []int64{1000}}.Lay(n.lab.t)
	return smallRelease{n.publish(name, layout).Author, name, layout}
}

// awaitFound waits until n lists r. It does not name the author, which could make n fetch the log.
func (n *roadNode) awaitFound(r smallRelease) {
	t := n.lab.t
	t.Helper()
	testnet.Await(t, r.name+" to be found", func() bool { return n.lists(r) })
}

func (n *roadNode) lists(r smallRelease) bool {
	t := n.lab.t
	t.Helper()
	all, _, err := n.Search(t.Context(), api.SearchRequest{})
	if err != nil {
		t.Fatal(err)
	}
	return slices.ContainsFunc(all, func(f api.Found) bool { return f.Digest == r.layout.Root.Digest.String() })
}

func (n *roadNode) awaitRemoteSearch(query, state string, results int) {
	t := n.lab.t
	t.Helper()
	testnet.AwaitNil(t, "a remote search to be "+state, func() error {
		page, err := n.SearchPage(t.Context(), api.SearchRequest{Query: query, Remote: true})
		if err == nil && (page.Remote == nil || page.Remote.State != state || len(page.Results) != results) {
			return fmt.Errorf("%d results, remote %+v", len(page.Results), page.Remote)
		}
		return err
	})
}

// revoke revokes r. The others must learn of that unasked, and then refuse r.
func (n *roadNode) revoke(r smallRelease, others ...*roadNode) {
	t := n.lab.t
	t.Helper()
	for _, other := range others {
		other.awaitFound(r)
	}
	if _, err := n.Revoke(t.Context(), api.RevokeRequest{Target: "me/" + r.name}); err != nil {
		t.Fatal(err)
	}
	for _, other := range others {
		testnet.Await(t, "the revocation of "+r.name, func() bool { return !other.lists(r) })
		var err error
		testnet.Await(t, "a verdict on "+r.name, func() bool {
			_, err = other.Fetch(t.Context(), api.FetchRequest{Target: r.ref(), Timeout: testnet.Short}, nil)
			return err == nil || errors.Is(err, api.ErrRejected)
		})
		testnet.Accused(t, err, ledger.RuleUnrevoked)
	}
}

// checkNoPenalties checks that no node took another version's behaviour for misbehaviour.
func checkNoPenalties(t *testing.T, nodes ...*roadNode) {
	t.Helper()
	for i, n := range nodes {
		for j, other := range nodes {
			if p := n.peer(other); p.Score < 0 {
				t.Errorf("node %d penalized node %d: %+v", i, j, p)
			}
		}
	}
}
