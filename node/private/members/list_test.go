package members

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/traffic/offline"
)

// A bench is a node that gets logs which no honest node would send.
type bench struct {
	*List
	t       *testing.T
	here    *authortest.MemLogs
	founder *authortest.Author
}

func newBench(t *testing.T) *bench {
	t.Helper()
	b := &bench{t: t, here: authortest.NewMemLogs(t), founder: authortest.NewAuthor(t)}
	i := sample(t)
	i.Founder = b.founder.ID
	var err error
	deps := ListDeps{Store: &kv.Mem{}, Subjects: b.here, Ledger: b.here.Ledger, Now: time.Now, SafeNow: time.Now}
	cfg := ListConfig{Invitation: i, Me: b.here.Named("me").ID}
	if b.List, err = OpenList(cfg, deps, authortest.DiscardLogger); err != nil {
		t.Fatal(err)
	}
	return b
}

func (b *bench) says(by *authortest.Author, st *ledger.Attest, err error) *ledger.Proved {
	b.t.Helper()
	var p *ledger.Proved
	if err == nil {
		p, err = by.Ledger.Append(b.t.Context(), by.ID, []ledger.Key{by.Key}, st)
	}
	if err != nil {
		b.t.Fatal(err)
	}
	return p
}

// invite signs an entry of the founder, which this node has not heard of yet.
func (b *bench) invite(name string, readOnly bool) (Invitation, *ledger.Proved) {
	b.t.Helper()
	i, err := b.Invitation().withNewKey(name, time.Time{})
	if err != nil {
		b.t.Fatal(err)
	}
	st, err := ledger.Member{Name: name, Key: i.publicKey(), ReadOnly: readOnly}.Attest(b.founder.ID)
	return i, b.says(b.founder, st, err)
}

func (b *bench) leaves(a *authortest.Author) [][]byte {
	b.t.Helper()
	head, err := a.Ledger.Head(a.ID)
	var all [][]byte
	if err == nil {
		all, err = a.Ledger.Leaves(a.ID, 0, head.Size)
	}
	if err != nil {
		b.t.Fatal(err)
	}
	return all
}

func (b *bench) hear(a *authortest.Author) {
	b.t.Helper()
	authortest.ImportLog(b.t, b.here.Ledger, a)
	err := b.here.Ledger.EntriesOf(b.t.Context(), a.ID, 0, func(e *ledger.Entry) error {
		b.here.Index(e)
		return nil
	})
	if _, rerr := b.reload(); err != nil || rerr != nil {
		b.t.Fatal(err, rerr)
	}
}

func (b *bench) authorOf(i Invitation) *authortest.Author {
	b.t.Helper()
	a := authortest.NewAuthor(b.t)
	st, err := ledger.NewMembership(i.Founder, a.ID, i.key, time.Now()).Attest(a.ID)
	b.says(a, st, err)
	a.Release(b.t, "1", strings.Repeat("a", 40))
	return a
}

func TestLogAdmission(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.invite("alice", false)
	forBob, _ := b.invite("bob", false)
	forCI, _ := b.invite("ci", true)
	b.hear(b.founder)
	bob, unlisted := b.authorOf(forBob), sample(t)
	unlisted.Founder = b.founder.ID
	want := func(a *authortest.Author, leaves [][]byte, refusal string) {
		t.Helper()
		if err := b.CheckAppend(a.ID, 0, leaves); refusal == "" && err != nil || refusal != "" && (!errors.Is(err, api.ErrNotMember) || !strings.Contains(err.Error(), refusal)) {
			t.Errorf("%v, want %q", err, refusal)
		}
	}
	want(bob, b.leaves(bob), "")
	for a, refusal := range map[*authortest.Author]string{b.authorOf(forCI): "ci may only read", b.authorOf(unlisted): "no member", authortest.NewAuthor(t): "no member"} {
		want(a, b.leaves(a), refusal)
		want(a, append(b.leaves(a)[:1], b.leaves(bob)[1]), refusal)
	}

	st, err := ledger.Member{Name: "bob", Key: forBob.publicKey(), Removed: true, Logs: map[ledger.AuthorID]uint64{bob.ID: 3}}.Attest(b.founder.ID)
	b.says(b.founder, st, err)
	b.hear(b.founder)
	want(bob, b.leaves(bob), "")
	bob.Release(t, "2", strings.Repeat("b", 40))
	want(bob, b.leaves(bob), "bob was removed")
	again := b.authorOf(forBob)
	want(again, b.leaves(again), "bob was removed")
}

func TestPeerAdmission(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	anybody := sample(t).publicKey()
	if err := b.Admit(anybody, nil); err != nil {
		t.Errorf("without a list the secret is enough: %v", err)
	}
	b.invite("alice", false)
	b.hear(b.founder)
	carol, proved := b.invite("carol", false)
	eve := authortest.NewAuthor(t)
	st, err := ledger.Member{Name: "eve", Key: anybody}.Attest(eve.ID)
	b.says(eve, st, err)
	forged := b.says(eve, st, err)
	if err := b.Admit(carol.publicKey(), proved.Encode()); err != nil {
		t.Errorf("carol shows her entry: %v", err)
	}
	for name, err := range map[string]error{
		"carol without her entry": b.Admit(carol.publicKey(), nil),
		"carol's entry":           b.Admit(anybody, proved.Encode()),
		"an entry of another log": b.Admit(anybody, forged.Encode()),
	} {
		if !errors.Is(err, errUnlisted) {
			t.Errorf("%s: %v", name, err)
		}
	}
	st, err = ledger.Member{Name: "carol", Key: carol.publicKey(), Removed: true}.Attest(b.founder.ID)
	b.says(b.founder, st, err)
	b.hear(b.founder)
	if err := b.Admit(carol.publicKey(), proved.Encode()); err == nil || !isPermanent(err.Error()) {
		t.Errorf("carol shows her entry after her removal: %v", err)
	}
}

// A late refusal of the old key is ignored once the node has a new invitation.
func TestLateRefusalOfAnEarlierKey(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	earlier := b.Invitation()
	renewed, _ := b.invite("ci", false)
	if err := b.Renew(renewed); err != nil {
		t.Fatal(err)
	}
	b.Heard(earlier.key, "the invitation expired")
	if state, why := b.state(offline.Network{}); state != StateWaiting {
		t.Errorf("after a refusal of the earlier key it is %s: %s", state, why)
	}
	b.Heard(renewed.key, "ci was removed")
	if state, why := b.state(offline.Network{}); state != StateRefused {
		t.Errorf("after a refusal of its key it is %s: %s", state, why)
	}
}

func TestInvitationsAreReadOnce(t *testing.T) {
	t.Parallel()
	b, reads := newBench(t), 0
	b.entries = authorlog.NewEntryCache(b.here.Ledger, func(e *ledger.Entry, isValid bool) listEntry {
		reads++
		return listEntryOf(e, isValid)
	})
	names := []string{"bob", "carol", "dave"}
	for _, name := range names {
		b.invite(name, false)
		b.hear(b.founder)
	}
	if reads != len(names) {
		t.Errorf("%d invitations took %d reads", len(names), reads)
	}
}
