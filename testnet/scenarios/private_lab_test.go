package scenarios

import (
	"slices"
	"sync"
	"testing"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// A company has a private network, acme, which is the first one of all its nodes. Alice founded it.
type company struct {
	*testnet.Net
	t     testing.TB
	alice *testnet.Node

	mu     sync.Mutex
	change map[int]func(*node.Config)
}

func newCompany(t testing.TB, change ...func(*node.Config)) *company {
	t.Helper()
	c := &company{Net: testnet.New(t, 1), t: t, change: map[int]func(*node.Config){}}
	c.Configure(func(i int, cfg *node.Config) {
		c.mu.Lock()
		defer c.mu.Unlock()
		cfg.BitTorrent = ""
		for _, f := range append(slices.Clone(change), c.change[i]) {
			if f != nil {
				f(cfg)
			}
		}
	})
	c.alice = c.Node(0)
	fixture.CreateNetwork(t, c.alice.Home())
	c.Start()
	return c
}

func clientOf(n *testnet.Node) *api.Client { return api.NewLocalClient(n.Handler()) }

func (c *company) invite(req api.InviteRequest) string {
	c.t.Helper()
	got, err := clientOf(c.alice).Invite(c.t.Context(), "acme", req)
	if err != nil {
		c.t.Fatal(err)
	}
	return got.Invitation
}

// add starts a node with an empty disk.
func (c *company) add(change func(*node.Config)) *testnet.Node {
	c.t.Helper()
	c.mu.Lock()
	c.change[len(c.Nodes())] = change
	c.mu.Unlock()
	return c.Add()
}

// join starts a node with an invitation, and waits until it is a member.
func (c *company) join(invitation string, change ...func(*node.Config)) *testnet.Node {
	c.t.Helper()
	n := c.add(func(cfg *node.Config) {
		cfg.Invitation = invitation
		for _, f := range change {
			f(cfg)
		}
	})
	fixture.AwaitMembership(c.t, clientOf(n), "member", "")
	n.AwaitPeers(1)
	return n
}

func (c *company) hire(name string, change ...func(*node.Config)) *testnet.Node {
	c.t.Helper()
	return c.join(c.invite(api.InviteRequest{Name: name}), change...)
}

func (c *company) remove(name string) {
	c.t.Helper()
	if _, err := clientOf(c.alice).RemoveMember(c.t.Context(), "acme", api.RemoveMemberRequest{Name: name}); err != nil {
		c.t.Fatal(err)
	}
}

func smallImage(t testing.TB, seed uint64) *testnet.Layout {
	t.Helper()
	return testnet.Image{Seed: seed, Layers: []int64{100_000}}.Lay(t)
}
