package members

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/api"
)

func TestFounderReplacesMemberKey(t *testing.T) {
	t.Parallel()
	run(t, "after an attempt that reached no log", func(t *testing.T, w *world) {
		alice := w.found()
		alice.list.cfg.InvitationFile = filepath.Join(t.TempDir(), "invitation")
		old := alice.key()
		_, err := alice.list.StageFounderKey()
		w.check(err)
		bob := alice.invite(api.InviteRequest{Name: "bob"})
		if !alice.key().Equal(old) {
			t.Fatal("alice uses a key that is not listed")
		}
		if statements, err := bob.list.StageFounderKey(); err != nil || len(statements) > 0 {
			t.Errorf("bob would sign %v: %v", statements, err)
		}

		statements, err := alice.list.StageFounderKey()
		w.check(err)
		for _, st := range statements {
			_, err := w.Append(alice.me, st)
			w.check(err)
		}
		if bob.list.Admit(old, nil) == nil {
			t.Error("bob admits the old key")
		}
		w.check(bob.list.Admit(alice.key(), nil))
		saved, err := os.ReadFile(alice.list.cfg.InvitationFile)
		if err != nil || strings.TrimSpace(string(saved)) != alice.list.Invitation().Encode() {
			t.Errorf("the new invitation is not saved: %v", err)
		}
		if n := alice.Network(); n.May != "invite" || n.State != StateMember || n.Members != 2 {
			t.Errorf("alice's status is %+v", n)
		}
		if got := bob.list.AuthorOf("alice"); got != alice.me.ID {
			t.Errorf("the name alice means %q", got)
		}
		if err := alice.remove("alice"); !errors.Is(err, api.ErrBadRequest) {
			t.Errorf("removing the founder: got %v, want ErrBadRequest", err)
		}
	})
}

func TestProofAcrossKeyChanges(t *testing.T) {
	t.Parallel()
	key := ledgertest.Key
	set := func(signing, next ledger.Key) ledger.KeySet {
		return ledger.KeySet{
			Keys:          []ledger.PublicKey{signing.Public()},
			Threshold:     1,
			Next:          []string{next.Public().Fingerprint()},
			NextThreshold: 1,
		}
	}
	// In a history, a dot is an entry, and A and B are different rotations.
	write := func(history string) (l *ledger.Ledger, last *ledger.Proved) {
		l = ledger.New(ledger.NewMem(), "acme")
		signing, first := key(1), set(key(1), key(2))
		in := ledger.Inception{Network: "acme", Keys: first.Keys, Threshold: 1, Next: first.Next, NextThreshold: 1}
		id, err := l.Incept(t.Context(), in, signing)
		if err != nil {
			t.Fatal(err)
		}
		for _, step := range history {
			var st ledger.Statement = &ledger.Revoke{Repo: "app", Tag: "1"}
			if next, ok := map[rune]ledger.Key{'A': key(3), 'B': key(4)}[step]; ok {
				signing, st = key(2), &ledger.Rotate{KeySet: set(key(2), next)}
			}
			if last, err = l.Append(t.Context(), id, []ledger.Key{signing}, st); err != nil {
				t.Fatal(err)
			}
		}
		return l, last
	}
	for _, tt := range []struct {
		name, here, shown string
		want              bool
	}{
		{"later entry", "A.", "A..", true},
		{"earlier entry", "A..", "A.", false},
		{"new keys against a thief's longer log", "....", "A.", true},
		{"lost machine", "A.", "....", false},
		{"lost machine that rotated too", "A.", "B...", false},
		{"lost machine that rotated earlier", "...A.", "B.", false},
	} {
		here, last := write(tt.here)
		_, shown := write(tt.shown)
		list := &List{deps: ListDeps{Ledger: here}}
		if got := list.isNewer(shown, &snapshot{size: last.Index + 1}); got != tt.want {
			t.Errorf("%s: got %t, want %t", tt.name, got, tt.want)
		}
	}
}

// A list whose entries were all revoked is not a missing list, for which the network's secret would be enough.
func TestRevokedListAdmitsNoRemovedMember(t *testing.T) {
	run(t, "revoked", func(t *testing.T, w *world) {
		alice := w.found()
		bob, eve := alice.invite(api.InviteRequest{Name: "bob"}), alice.invite(api.InviteRequest{Name: "eve"})
		w.check(alice.remove("eve"))
		_, err := w.Append(alice.me, &ledger.Revoke{Digest: ledger.MembersSubject})
		w.check(err)
		if bob.list.Admit(eve.key(), nil) == nil {
			t.Error("bob admits eve again")
		}
	})
}
