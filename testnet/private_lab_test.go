package main_test

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// A company has a private network, acme, which is the first one of all its nodes. Alice founded it.
type company struct {
	*testnet.Net
	t     *testing.T
	alice *testnet.Node

	mu     sync.Mutex
	change map[int]func(*node.Config)
}

func found(t *testing.T, home string) {
	t.Helper()
	if _, err := node.BeginPrivate(t.Context(), node.Config{Home: home}, api.NetworkRequest{Name: "acme", Member: "alice"}, slog.New(slog.DiscardHandler)); err != nil {
		t.Fatal(err)
	}
}

func newCompany(t *testing.T, change ...func(*node.Config)) *company {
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
	found(t, c.alice.Home())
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
	awaitState(c.t, clientOf(n), "member", "")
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

// awaitState waits until a node stands so in acme, for a reason that has a text.
func awaitState(t *testing.T, c *api.Client, state, reason string) {
	t.Helper()
	testnet.AwaitNil(t, "a node to be "+state, func() error {
		s, err := c.In("acme").Status(t.Context())
		if err == nil && (!strings.Contains(state, s.Private.State) || !strings.Contains(s.Private.Reason, reason)) {
			err = fmt.Errorf("it is %+v", s.Private)
		}
		return err
	})
}

func awaitMember(t *testing.T, c *api.Client, name, state string) {
	t.Helper()
	testnet.Await(t, "a node to list "+name+" as "+state, func() bool {
		all, _ := c.Members(t.Context(), "acme")
		return slices.ContainsFunc(all, func(m api.NetworkMember) bool { return m.Name == name && m.State == state })
	})
}

func wantRefusal(t *testing.T, what string, err, want error, text string) {
	t.Helper()
	if !errors.Is(err, want) || !strings.Contains(fmt.Sprint(err), text) {
		t.Errorf("%s: %v; want %q with %q", what, err, want, text)
	}
}

func smallImage(t *testing.T, seed uint64) *testnet.Layout {
	t.Helper()
	return testnet.Image{Seed: seed, Layers: []int64{100_000}}.Lay(t)
}

func tryPublish(t *testing.T, c *api.Client, as string, l *testnet.Layout) (api.Published, error) {
	t.Helper()
	return c.Publish(t.Context(), api.PublishRequest{Source: "oci:" + l.Dir, As: as}, nil)
}
