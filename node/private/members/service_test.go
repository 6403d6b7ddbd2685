package members

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/traffic/offline"
)

// docs/private-networks.md: inviting and removing need the founder's author.
func TestOnlyFounderEdits(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name           string
		by, member     string
		invite, remove error
	}{
		{"new name", "alice", "carol", nil, nil},
		{"existing name", "alice", "Bob", api.ErrMemberExists, nil},
		{"founder's name", "alice", "alice", api.ErrMemberExists, api.ErrBadRequest},
		{"network's name", "alice", "acme", api.ErrBadRequest, api.ErrNoMember},
		{"not the founder", "bob", "carol", api.ErrNotFounder, api.ErrNotFounder},
	} {
		run(t, tt.name, func(t *testing.T, w *world) {
			alice := w.found()
			bob := alice.invite(api.InviteRequest{Name: "bob"})
			n := map[string]*testNode{"alice": alice, "bob": bob}[tt.by]
			if _, err := n.Invite(t.Context(), api.InviteRequest{Name: tt.member}); !errors.Is(err, tt.invite) {
				t.Errorf("Invite: got %v, want %v", err, tt.invite)
			}
			if err := n.remove(tt.member); !errors.Is(err, tt.remove) {
				t.Errorf("Remove: got %v, want %v", err, tt.remove)
			}
		})
	}
}

// docs/private-networks.md: an invitation expires by each node's clock, and inviting the name again
// extends it.
func TestExpiry(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name     string
		after    time.Duration
		renew    bool
		state    string
		admitted bool
	}{
		{"before", time.Hour - time.Second, false, StateMember, true},
		{"at the deadline", time.Hour, false, StateExpired, false},
		{"extended", time.Hour, true, StateMember, true},
	} {
		run(t, tt.name, func(t *testing.T, w *world) {
			alice := w.found()
			bob := alice.invite(api.InviteRequest{Name: "bob", Until: time.Now().Add(time.Hour)})
			time.Sleep(tt.after)
			if tt.renew {
				w.check(bob.list.Renew(alice.invite(api.InviteRequest{Name: "bob"}).list.Invitation()))
			}
			if got := bob.Network().State; got != tt.state {
				t.Errorf("state = %#v, want %#v", got, tt.state)
			}
			if got := alice.list.Admit(bob.key(), nil) == nil; got != tt.admitted {
				t.Errorf("admitted = %#v, want %#v", got, tt.admitted)
			}
		})
	}
}

// docs/private-networks.md: read-only and removed members cannot publish. A refusal by one member does not
// count while others are connected.
func TestWhoMayPublish(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name                         string
		readOnly, removed, connected bool
		refusal                      string
		want                         error
	}{
		{name: "member"},
		{name: "read-only", readOnly: true, want: api.ErrReadOnlyMember},
		{name: "removed", removed: true, want: api.ErrNotMember},
		{name: "refused", refusal: "expired", want: api.ErrNotMember},
		{name: "refused but connected", refusal: "expired", connected: true},
		{name: "refused by an outdated list", refusal: errUnlisted.Error()},
	} {
		run(t, tt.name, func(t *testing.T, w *world) {
			alice := w.found()
			bob := alice.invite(api.InviteRequest{Name: "bob", ReadOnly: tt.readOnly})
			if tt.removed {
				w.check(alice.remove("bob"))
			}
			if tt.connected {
				bob.connected = map[peer.ID]ed25519.PublicKey{"alice": alice.key()}
			}
			bob.list.Heard(bob.list.Invitation().key, tt.refusal)
			if err := bob.signMembership(); !errors.Is(err, tt.want) {
				t.Errorf("signing: got %v, want %v", err, tt.want)
			}
			if got := alice.list.IsMember(bob.me.ID); got != (tt.want == nil) {
				t.Errorf("IsMember = %#v, want %#v", got, (tt.want == nil))
			}
		})
	}
}

// docs/private-networks.md: a removal takes effect at once, and so does leaving. Subscribers close the
// connections.
func TestSubscribersSeeChanges(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name     string
		change   func(*testNode) error
		admitted []bool // at each notification
	}{
		{"removal", func(n *testNode) error { return n.remove("bob") }, []bool{false}},
		{"leaving", func(n *testNode) error { n.list.Leave(); return nil }, []bool{false}},
		{"invitation", func(n *testNode) error { n.invite(api.InviteRequest{Name: "ci"}); return nil }, []bool{true}},
	} {
		run(t, tt.name, func(t *testing.T, w *world) {
			alice := w.found()
			bob := alice.invite(api.InviteRequest{Name: "bob"})
			var got []bool
			alice.list.Subscribe(func() { got = append(got, alice.list.Admit(bob.key(), nil) == nil) })
			w.check(tt.change(alice))
			if !slices.Equal(got, tt.admitted) {
				t.Errorf("admitted = %v, want %v", got, tt.admitted)
			}
		})
	}
}

// docs/private-networks.md: a removed member's releases stay, as far as the founder's node had heard of
// them.
func TestRemovalKeepsKnownEntries(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name  string
		extra uint64
		want  error
	}{
		{"known entries", 0, nil},
		{"one more", 1, api.ErrNotMember},
	} {
		run(t, tt.name, func(t *testing.T, w *world) {
			alice := w.found()
			bob := alice.invite(api.InviteRequest{Name: "bob"})
			w.check(bob.signMembership())
			w.check(alice.remove("bob"))
			head, err := w.Ledger.Head(bob.me.ID)
			w.check(err)
			leaves := make([][]byte, head.Size+tt.extra)
			if err := alice.list.CheckAppend(bob.me.ID, 0, leaves); !errors.Is(err, tt.want) {
				t.Errorf("CheckAppend: got %v, want %v", err, tt.want)
			}
		})
	}
}

// docs/private-networks.md: the first author that signs gets the member's name, and the others get a
// suffix.
func TestAuthorNames(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name          string
		first, second string
	}{
		{"first machine signs first", "bob", "laptop"},
		{"second machine signs first", "laptop", "bob"},
	} {
		run(t, tt.name, func(t *testing.T, w *world) {
			alice := w.found()
			bob := alice.invite(api.InviteRequest{Name: "bob"})
			first, second := w.join(tt.first, bob.list.Invitation()), w.join(tt.second, bob.list.Invitation())
			w.check(first.signMembership())
			time.Sleep(time.Second)
			w.check(second.signMembership())
			suffixed := "bob-" + string(second.me.ID[len(second.me.ID)-8:])
			want := map[ledger.AuthorID]string{alice.me.ID: "alice", first.me.ID: "bob", second.me.ID: suffixed}
			if got := alice.list.Names(); !maps.Equal(got, want) {
				t.Errorf("Names = %v, want %v", got, want)
			}
		})
	}
}

// docs/private-networks.md: a runner with an empty disk can pull by a member's name as soon as it has
// started.
func TestAuthorOfWaitsForLog(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name   string
		member string
		wait   time.Duration
		found  bool
	}{
		{"log arrives", "bob", time.Second, true},
		{"log never arrives", "carol", namesTimeout, false},
		{"read-only member", "ci", 0, false},
		{"no member", "library", 0, false},
	} {
		run(t, tt.name, func(t *testing.T, w *world) {
			alice := w.found()
			bob := alice.invite(api.InviteRequest{Name: "bob"})
			alice.invite(api.InviteRequest{Name: "carol"})
			ci, start := alice.invite(api.InviteRequest{Name: "ci", ReadOnly: true}), time.Now()
			signed := make(chan error, 1)
			time.AfterFunc(time.Second, func() { signed <- bob.signMembership() })
			if got := ci.list.AuthorOf(tt.member) == bob.me.ID; got != tt.found {
				t.Errorf("found = %#v, want %#v", got, tt.found)
			}
			if got := time.Since(start); got != tt.wait {
				t.Errorf("wait = %#v, want %#v", got, tt.wait)
			}
			w.check(<-signed)
		})
	}
}

// docs/private-networks.md: the founder can list the members. The record survives a restart.
func TestPresence(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name            string
		nodes, recorded int
	}{
		{"one node", 1, 1},
		{"many runners", maxNodes + 1, maxNodes},
	} {
		run(t, tt.name, func(t *testing.T, w *world) {
			alice := w.found()
			bob := alice.invite(api.InviteRequest{Name: "bob"})
			w.check(alice.list.Admit(bob.key(), nil))
			seen := time.Now()
			alice.connected = map[peer.ID]ed25519.PublicKey{}
			for i := range tt.nodes {
				alice.connected[peer.ID(fmt.Sprint(i))] = bob.key()
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			alice.Run(ctx)
			if got := alice.Members()[1].Online; got != tt.nodes {
				t.Errorf("Online = %#v, want %#v", got, tt.nodes)
			}
			list, err := OpenList(alice.list.cfg, alice.list.deps, authortest.DiscardLogger)
			w.check(err)
			got := NewService(list, ServiceDeps{Host: offline.Network{}}).Members()[1]
			if len(got.Nodes) != tt.recorded || !got.Seen.Equal(seen) {
				t.Errorf("after a restart: got %+v, want %d nodes, seen at %v", got, tt.recorded, seen)
			}
		})
	}
}
