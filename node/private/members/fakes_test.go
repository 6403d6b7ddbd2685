package members

import (
	"context"
	"crypto/ed25519"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/author/identity"
)

// A world is a set of nodes that share their logs.
type world struct {
	*authortest.MemLogs
	t *testing.T
}

// run runs f as a subtest, in a new world with a fake clock.
func run(t *testing.T, name string, f func(*testing.T, *world)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			f(t, &world{MemLogs: authortest.NewMemLogs(t), t: t})
		})
	})
}

func (w *world) check(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// A testNode is a Service with a fake signer and host.
type testNode struct {
	*Service
	world     *world
	me        *identity.Author
	connected map[peer.ID]ed25519.PublicKey
}

func (n *testNode) MemberKeys() map[peer.ID]ed25519.PublicKey { return n.connected }

func (n *testNode) AppendStatement(
	_ context.Context, st ledger.Statement, _ api.Way, exists func() (uint64, bool, error),
) (api.Said, error) {
	entry, existed, err := exists()
	if err == nil && !existed {
		entry, err = n.world.Append(n.me, st)
	}
	return api.Said{Entry: entry, Existed: existed}, err
}

// join returns a node of the named author that holds the invitation i.
func (w *world) join(name string, i Invitation) *testNode {
	n := &testNode{world: w, me: w.Named(name)}
	cfg := ListConfig{Invitation: i, Me: n.me.ID, LocalName: i.Network, Online: true}
	deps := ListDeps{Store: &kv.Mem{}, Subjects: w, Ledger: w.Ledger, Now: time.Now, SafeNow: time.Now}
	list, err := OpenList(cfg, deps, authortest.DiscardLogger)
	w.check(err)
	w.Subscribe(list.OnEntries)
	n.Service = NewService(list, ServiceDeps{
		Host:      n,
		Signer:    n,
		NameOf:    w.NameOf,
		Addresses: func() []string { return nil },
	})
	return n
}

// found returns the node of alice, the founder of the network acme.
func (w *world) found() *testNode {
	i, err := NewNetwork("acme", "alice")
	w.check(err)
	i.Founder = w.Named("alice").ID
	return w.join("alice", i)
}

// invite returns the node of a new member.
func (n *testNode) invite(req api.InviteRequest) *testNode {
	w := n.world
	invited, err := n.Invite(w.t.Context(), req)
	w.check(err)
	i, err := Parse(invited.Invitation)
	w.check(err)
	return w.join(req.Name, i)
}

func (n *testNode) remove(name string) error {
	_, err := n.Remove(n.world.t.Context(), api.RemoveMemberRequest{Name: name})
	return err
}

// signMembership does what the signer does before an author's first entry in the network.
func (n *testNode) signMembership() error {
	st, err := n.list.Membership(n.world.t.Context(), n)
	if err == nil {
		_, err = n.world.Append(n.me, st)
	}
	return err
}

func (n *testNode) key() ed25519.PublicKey { return n.list.Invitation().publicKey() }
