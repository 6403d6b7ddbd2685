package trustpolicy

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/reputation/runs"
)

type named = map[string][]*authortest.Author

// An image's standing follows the current statements of trusted people.
func TestStanding(t *testing.T) {
	t.Parallel()
	w := newStandingWorld(t)
	a := authors(t, 6)
	publisher, ann, bob, bob2, cyd, dan := a[0], a[1], a[2], a[3], a[4], a[5]
	r := w.releases(publisher, "nginx", "1", 1)
	w.says(ann, ran(publisher, r, 0, 28, 0), ran(publisher, r, 1, 28, 0))
	w.stands("nobody is trusted", publisher, "nginx", "-")
	w.trusts(named{"ann": {ann}, "bob": {bob, bob2}, "cyd": {cyd}})
	w.stands("a friend", publisher, "nginx", "50  1 person")
	w.says(bob, ran(publisher, r, 2, 14, 0))
	w.says(bob2, ran(publisher, r, 1, 20, 0))
	w.stands("two, one of whom has two machines", publisher, "nginx", "67  2 people")
	w.says(cyd, endorse(publisher, r))
	w.stands("and who signed it", publisher, "nginx", "71  3 people")
	w.says(cyd, vouch(dan, 30))
	w.says(dan, ran(publisher, r, 0, 28, 0), ran(publisher, r, 2, 28, 0))
	w.stands("and somebody for whom she vouches", publisher, "nginx", "73  4 people")
	image, all := w.Of(publisher.ID, "nginx")
	want := []runs.RanSaid{
		{Who: "ann", Weight: 1, Days: runs.Days{Clean: 56}},
		{Who: "bob", Weight: 1, Days: runs.Days{Clean: 34}},
		{Who: "cyd", Weight: 1, Endorsed: true},
		{Who: string(dan.ID), Weight: 0.25, VouchedBy: []string{"cyd"}, Days: runs.Days{Clean: 56}},
	}
	if d := cmp.Diff(want, image.Said); d != "" {
		t.Errorf("what each says (-want +got):\n%s", d)
	}
	if all.Score != 73 {
		t.Errorf("the author stands %s", all)
	}
	w.says(cyd, vouch(dan, -1))
	w.stands("she vouches no more", publisher, "nginx", "71  3 people")
	w.says(ann, ran(publisher, r, 0, 28, 28))
	w.stands("it crashes now", publisher, "nginx", "44  3 people")
	w.says(ann, ran(publisher, r, 14, 28, 28), ran(publisher, r, -1, 28, 28))
	w.stands("what is over a year old, or to come, does not count", publisher, "nginx", "44  3 people")
	w.says(ann, &ledger.Revoke{Digest: r.Image.Digest})
	w.stands("she takes it back", publisher, "nginx", "60  2 people")
	r = w.releases(publisher, "nginx", "1", 2)
	w.stands("an update keeps it", publisher, "nginx", "60  2 people")
	other := w.releases(publisher, "tools", "1", 3)
	w.stands("another repository has none", publisher, "tools", "-")
	w.says(bob, ran(publisher, other, 0, 28, 14))
	w.stands("it has its own", publisher, "tools", "16  1 person")
	if _, all := w.Of(publisher.ID, "tools"); all.Score >= 60 || all.People != 2 {
		t.Errorf("the author stands %s over all", all)
	}
	w.trusts(named{"ann": {ann}})
	w.stands("others are trusted", publisher, "nginx", "-")
}

// A reader who comes while the scores are being recomputed gets the new ones.
func TestStandingDuringRescore(t *testing.T) {
	t.Parallel()
	w := newStandingWorld(t)
	a := authors(t, 2)
	publisher, ann := a[0], a[1]
	r := w.releases(publisher, "nginx", "1", 1)
	w.trusts(named{"ann": {ann}})
	w.stands("before", publisher, "nginx", "-")
	w.says(ann, endorse(publisher, r))

	answered := make(chan struct{})
	w.deps.Journal = hookedJournal{onRead: sync.OnceFunc(func() {
		go func() {
			defer close(answered)
			w.stands("meanwhile", publisher, "nginx", "33  1 person")
		}()
		select {
		case <-answered:
		case <-time.After(100 * time.Millisecond): // nothing shows that the reader is waiting
		}
	})}
	if err := w.Rescore(); err != nil {
		t.Error(err)
	}
	<-answered
}

// A trusted person with a key but no log is listed with zero weight.
func TestKeyWithoutALog(t *testing.T) {
	t.Parallel()
	w := newStandingWorld(t)
	ann := authors(t, 1)[0]
	w.trusts(named{"ann": {ann}})
	keys, err := people.ReadKeys([]byte("-----BEGIN PUBLIC KEY-----\nMCowBQYDK2VwAyEAGb9ECWmEzf6FQbrBZ9w7lshQhqowtrbLDFw4rXAxZuE=\n-----END PUBLIC KEY-----\n"))
	if err != nil {
		t.Fatal(err)
	}
	if w.trusted, err = w.trusted.Change(func(t *people.Trust) error { t.Add("bob", keys...); return nil }); err != nil {
		t.Fatal(err)
	}
	s, err := w.Standings(t.Context(), "")
	if err != nil || len(s.People) != 3 || s.People[2].Who != "bob" || s.People[2].Weight != 0 || len(s.People[2].Authors) != 0 || s.People[1].Weight != 1 {
		t.Errorf("%+v, %v", s.People, err)
	}
}

// Local runs count like a trusted person's report, and the user's own report of them is not counted again.
func TestOwnJournal(t *testing.T) {
	t.Parallel()
	w := newStandingWorld(t)
	a := authors(t, 2)
	one, two := w.releases(a[0], "nginx", "1", 1), w.releases(a[0], "nginx", "2", 2)
	w.deps.Journal = made{one.Image.Digest: {Clean: 10, Bad: 0}, two.Image.Digest: {Clean: 30}, ledger.AuthorID("x").Inception(): {Clean: 9}}
	w.stands("all digests of a repository", a[0], "nginx", "50  1 person")
	if s, _ := w.Of(a[0].ID, "nginx"); s.Said[0].Who != "me" || s.Said[0].Clean != 30 {
		t.Errorf("%+v", s)
	}
}

func TestDayCountsOnce(t *testing.T) {
	t.Parallel()
	w := newStandingWorld(t)
	a := authors(t, 2)
	publisher, ann := a[0], a[1]
	w.trusts(named{"ann": {ann}})
	journal := made{}
	for i, r := range []ledger.Release{
		w.releases(publisher, "web", "1", 1), w.releases(publisher, "web", "2", 2), w.releases(publisher, "db", "1", 3),
	} {
		journal[r.Image.Digest] = runs.Days{Clean: 2 - i%2, Bad: i % 2}
		w.says(ann, ran(publisher, r, 1, 28, i%2*3))
	}
	w.deps.Journal = journal
	if err := w.Rescore(); err != nil {
		t.Fatal(err)
	}
	want := []runs.RanSaid{
		{Who: "ann", Weight: 1, Days: runs.Days{Clean: 25, Bad: 3}},
		{Who: "me", Weight: 1, Days: runs.Days{Clean: 1, Bad: 1}},
	}
	repo, author := w.Of(publisher.ID, "web") // web's bad days do not spoil those of db
	if d := cmp.Diff(want, repo.Said); d != "" || author.Score <= repo.Score {
		t.Errorf("the repository stands %s, its author %s (-want +got):\n%s", repo, author, d)
	}
}

// A transferred repository loses its standing, even if it is transferred back.
func TestTransferred(t *testing.T) {
	t.Parallel()
	w := newStandingWorld(t)
	a := authors(t, 3)
	old, next, ann := a[0], a[1], a[2]
	w.trusts(named{"ann": {ann}})
	r := w.releases(old, "nginx", "1", 1)
	w.says(ann, ran(old, r, 1, 28, 0), endorse(old, r))
	w.stands("before", old, "nginx", "50  1 person")
	gives := func(from, to *authortest.Author) {
		t.Helper()
		w.says(from, &ledger.Transfer{Repo: "nginx", To: to.ID})
		w.says(to, &ledger.Accept{Repo: "nginx", From: from.ID, Transfer: w.applied[from.ID] - 1})
	}
	gives(old, next)
	w.stands("given away", old, "nginx", "-")
	w.stands("taken over", next, "nginx", "-")
	r = w.releases(next, "nginx", "1", 1)
	w.stands("released by the other", next, "nginx", "-")
	w.says(ann, ran(next, r, 1, 28, 0))
	w.stands("tried anew", next, "nginx", "48  1 person")
	gives(next, old)
	w.stands("come back", old, "nginx", "-")
	r = w.releases(old, "nginx", "2", 2)
	w.says(ann, ran(old, r, 0, 14, 0))
	w.stands("tried since", old, "nginx", "32  1 person")
}

// Publishers cannot rate their own images, whether through another of their authors or through someone they vouch for.
func TestThreatSelfPraise(t *testing.T) {
	t.Parallel()
	w := newStandingWorld(t)
	a := authors(t, 4)
	ann, ann2, puppet, bob := a[0], a[1], a[2], a[3]
	w.trusts(named{"ann": {ann, ann2}, "bob": {bob}})
	r := w.releases(ann, "nginx", "1", 1)
	w.says(ann, ran(ann, r, 0, 28, 0), ran(ann, r, 1, 28, 0), vouch(puppet, 30))
	w.says(ann2, ran(ann, r, 0, 28, 0), endorse(ann, r))
	w.says(puppet, ran(ann, r, 0, 28, 0), ran(ann, r, 1, 28, 0), endorse(ann, r))
	w.stands("praised by herself", ann, "nginx", "-")
	w.says(bob, ran(ann, r, 0, 28, 0))
	w.stands("and run by another", ann, "nginx", "48  1 person")
	theirs := w.releases(bob, "tools", "1", 2)
	w.says(puppet, ran(bob, theirs, 0, 28, 0), ran(bob, theirs, 1, 28, 0))
	w.stands("of others the puppet speaks", bob, "tools", "20  1 person")
}

// Releasing another author's image does not inherit its standing.
func TestThreatBorrowedDigest(t *testing.T) {
	t.Parallel()
	w := newStandingWorld(t)
	a := authors(t, 3)
	good, thief, ann := a[0], a[1], a[2]
	w.trusts(named{"ann": {ann}})
	r := w.releases(good, "nginx", "1", 1)
	w.says(ann, ran(good, r, 0, 28, 0), endorse(good, r))
	w.deps.Journal = made{r.Image.Digest: {Clean: 30}}
	w.stands("the real one", good, "nginx", "67  2 people")
	w.releases(thief, "nginx", "1", 1)
	if err := w.Rescore(); err != nil {
		t.Fatal(err)
	}
	w.stands("the same bytes", thief, "nginx", "-")
	w.stands("the real one still", good, "nginx", "67  2 people")
	if hits, _, err := w.deps.Index.Search(t.Context(), index.Query{Text: "nginx"}); err != nil || !slices.ContainsFunc(hits, func(h index.Hit) bool { return h.Author == thief.ID }) || hits[0].Author != good.ID {
		t.Errorf("%v, %v", hits, err)
	}
}

// The author of a forked log has no standing, and their ratings do not count.
func TestFrozen(t *testing.T) {
	t.Parallel()
	w := newStandingWorld(t)
	a := authors(t, 3)
	w.trusts(named{"ann": {a[1]}, "bob": {a[2]}})
	r := w.releases(a[0], "nginx", "1", 1)
	w.says(a[1], ran(a[0], r, 1, 28, 0))
	w.says(a[2], ran(a[0], r, 1, 28, 0))
	w.stands("two friends", a[0], "nginx", "65  2 people")
	freeze := func(author ledger.AuthorID) {
		t.Helper()
		if err := w.deps.Store.Ledgers().SetFault(t.Context(), author, ledger.Fault{Kind: ledger.FaultFork, Common: 1, Evidence: []byte("proof")}); err != nil {
			t.Fatal(err)
		}
		if err := w.deps.Catalog.Reindex(t.Context(), author); err != nil {
			t.Fatal(err)
		}
	}
	freeze(a[1].ID)
	w.stands("one of them signed two histories", a[0], "nginx", "48  1 person")
	freeze(a[0].ID)
	w.stands("the publisher did", a[0], "nginx", "-")
}
