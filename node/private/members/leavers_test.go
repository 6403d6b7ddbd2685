package members

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store"
)

func TestThreatLeaversNameReused(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"bob", strings.Repeat("b", 22) + "-" + strings.Repeat("o", 9)} {
		run(t, name+" returns", func(t *testing.T, w *world) {
			alice := w.found()
			bob := alice.invite(api.InviteRequest{Name: name})
			w.check(bob.signMembership())
			for _, step := range []string{"removed", "extended", "removed again"} {
				if step != "extended" {
					w.check(alice.remove(name))
				}
				back := alice.invite(api.InviteRequest{Name: name, Until: time.Now().Add(time.Hour)})
				other := w.join(strings.ReplaceAll(step, " ", "-"), back.list.Invitation())
				for _, n := range []*testNode{other, back} {
					w.check(n.signMembership())
					time.Sleep(time.Second)
					if got := alice.list.AuthorOf(name); got != bob.me.ID {
						t.Errorf("%s: the name means %s", step, w.NameOf(got))
					}
				}
				names := alice.list.Names()
				if names[bob.me.ID] != name || names[other.me.ID] != suffixedName(name, other.me.ID) {
					t.Errorf("%s: Names = %v", step, names)
				}
				if !alice.list.IsMember(bob.me.ID) {
					t.Errorf("%s: the author cannot publish", step)
				}
			}
		})
	}
	run(t, "before the leaver's log arrives", func(t *testing.T, w *world) {
		alice := w.found()
		key := alice.invite(api.InviteRequest{Name: "bob"}).key()
		logs := map[ledger.AuthorID]uint64{w.Named("bob").ID: 9}
		st, err := ledger.Member{Name: "bob", Key: key, Removed: true, Logs: logs}.Attest(alice.me.ID)
		w.check(err)
		_, err = w.Append(alice.me, st)
		w.check(err)
		w.check(w.join("other", alice.invite(api.InviteRequest{Name: "bob"}).list.Invitation()).signMembership())
		if got := alice.list.AuthorOf("bob"); got != "" {
			t.Errorf("bob means %s", w.NameOf(got))
		}
	})
	run(t, "without releases", func(t *testing.T, w *world) {
		alice := w.found()
		alice.invite(api.InviteRequest{Name: "bob"})
		w.check(alice.remove("bob"))
		other := w.join("other", alice.invite(api.InviteRequest{Name: "bob"}).list.Invitation())
		w.check(other.signMembership())
		if got := alice.list.AuthorOf("bob"); got != other.me.ID {
			t.Errorf("bob means %q, want the newcomer", got)
		}
	})
	run(t, "extension on another machine", func(t *testing.T, w *world) {
		alice := w.found()
		bob := alice.invite(api.InviteRequest{Name: "bob", Until: time.Now().Add(time.Hour)})
		w.check(bob.signMembership())
		time.Sleep(2 * time.Hour)
		laptop := w.join("laptop", alice.invite(api.InviteRequest{Name: "bob"}).list.Invitation())
		w.check(laptop.signMembership())
		if got := alice.list.AuthorOf("bob"); got != bob.me.ID {
			t.Errorf("bob now means %s", w.NameOf(got))
		}
		suffixed := alice.list.Names()[laptop.me.ID]
		if _, err := alice.Invite(t.Context(), api.InviteRequest{Name: suffixed}); !errors.Is(err, api.ErrMemberExists) {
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
		alice.invite(api.InviteRequest{Name: "bob"})
		alice.invite(api.InviteRequest{Name: "carol", Until: time.Now().Add(time.Minute)})
		alice.invite(api.InviteRequest{Name: "ci"})
		w.check(alice.remove("bob"))
		got, err := InvitedNames(w, w.Ledger, alice.me.ID, time.Now().Add(time.Hour))
		if err != nil || !slices.Equal(got, []string{"ci"}) {
			t.Errorf("got %v, %v, want only ci", got, err)
		}
	})
}
