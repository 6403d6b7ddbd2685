package members

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/store"
)

func TestThreatLeaversNameReused(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name               string
		released, readOnly bool
		want               error
	}{
		{"with releases", true, false, errdefs.ErrMemberExists},
		{"as a reader", true, true, nil},
		{"without releases", false, false, nil},
	} {
		run(t, tt.name, func(t *testing.T, w *world) {
			alice := w.found()
			if bob := alice.invite(InviteRequest{Name: "bob"}); tt.released {
				w.check(bob.signMembership())
			}
			w.check(alice.remove("bob"))
			_, err := alice.Invite(t.Context(), InviteRequest{Name: "bob", ReadOnly: tt.readOnly})
			if !errors.Is(err, tt.want) {
				t.Errorf("Invite: got %v, want %v", err, tt.want)
			}
		})
	}
	run(t, "extension on another machine", func(t *testing.T, w *world) {
		alice := w.found()
		bob := alice.invite(InviteRequest{Name: "bob", Until: time.Now().Add(time.Hour)})
		w.check(bob.signMembership())
		time.Sleep(2 * time.Hour)
		laptop := w.join("laptop", alice.invite(InviteRequest{Name: "bob"}).list.Invitation())
		w.check(laptop.signMembership())
		if got := alice.list.AuthorOf("bob"); got != bob.me.ID {
			t.Errorf("bob now means %s", w.NameOf(got))
		}
		suffixed := alice.list.Names()[laptop.me.ID]
		if _, err := alice.Invite(t.Context(), InviteRequest{Name: suffixed}); !errors.Is(err, errdefs.ErrMemberExists) {
			t.Errorf("inviting %s: got %v, want a refusal", suffixed, err)
		}
	})
}

func TestOnlyFounderWithdraws(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, by, tag      string
		lastValid, through uint64
		want               bool
	}{
		{"founder", "alice", "1", 0, 1, true},
		{"another member", "carol", "1", 0, 1, false},
		{"another tag", "alice", "2", 0, 1, false},
		{"earlier release", "alice", "1", 1, 2, false},
		{"later release", "alice", "1", 0, 0, false},
	} {
		run(t, tt.name, func(t *testing.T, w *world) {
			alice, bob, by := w.found(), w.Named("bob").ID, w.Named(tt.by)
			st, err := ledger.Withdrawal{
				Author: bob, Repo: "app", Tag: tt.tag, LastValid: tt.lastValid, Through: tt.through,
			}.Attest(by.ID)
			w.check(err)
			_, err = w.Append(by, st)
			w.check(err)
			release, _, err := w.EntryAt(store.EntryAt{Author: bob, Index: 1})
			w.check(err)
			if why := alice.list.WithdrawnReason(release); (why != "") != tt.want {
				t.Errorf("reason = %q, want withdrawn = %v", why, tt.want)
			}
		})
	}
}

func TestInvitedNames(t *testing.T) {
	t.Parallel()
	run(t, "omits removed and expired members", func(t *testing.T, w *world) {
		alice := w.found()
		alice.invite(InviteRequest{Name: "bob"})
		alice.invite(InviteRequest{Name: "carol", Until: time.Now().Add(time.Minute)})
		alice.invite(InviteRequest{Name: "ci"})
		w.check(alice.remove("bob"))
		got, err := InvitedNames(w, w.Ledger, alice.me.ID, time.Now().Add(time.Hour))
		if err != nil || !slices.Equal(got, []string{"ci"}) {
			t.Errorf("got %v, %v, want only ci", got, err)
		}
	})
}
