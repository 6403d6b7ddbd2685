package trustpolicy

import (
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/author/authorlog/authorlogtest"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/node/traffic/offline"
	"github.com/dockchains/dockchain/reputation/runs"
)

var today = time.Date(2026, 12, 24, 12, 0, 0, 0, time.UTC)

// standingWorld is a node without a network that has the logs of others.
type standingWorld struct {
	*Rater
	t       testing.TB
	trusted *people.Trust
	applied map[ledger.AuthorID]uint64
}

func newStandingWorld(t testing.TB) *standingWorld {
	t.Helper()
	now := clock.Source{Time: func() time.Time { return today }}
	w := &standingWorld{t: t, trusted: &people.Trust{}, applied: map[ledger.AuthorID]uint64{}}
	l := authorlogtest.Open(t, authortest.OpenStores(t), authorlogtest.Config{Clock: now, IsRegistry: isLocalRegistry})
	w.Rater = NewRater(RaterDeps{
		Net:       offline.Network{},
		Me:        l.Me,
		Store:     l.Store,
		Ledger:    l.Ledger,
		Index:     l.Index,
		Clock:     now,
		Validator: l.Validator,
		Catalog:   l.Catalog,
		Syncer:    l.Syncer,
		Signer:    l.Signer,
	}, authortest.DiscardLogger)
	w.deps.People = func() *people.Trust { return w.trusted }
	l.Catalog.OnEntries(func(entries []*ledger.Entry) error { w.OnEntries(entries); return nil })
	return w
}

// trusts has the user trust people, by their authors.
func (w *standingWorld) trusts(names map[string][]*authortest.Author) {
	w.t.Helper()
	next, err := (&people.Trust{}).Change(func(t *people.Trust) error {
		for name, authors := range names {
			for _, a := range authors {
				t.Add(name, people.Key{Author: a.ID})
			}
		}
		return nil
	})
	if err != nil {
		w.t.Fatal(err)
	}
	w.trusted = next
}

// says has an author say things, and this node read it.
func (w *standingWorld) says(a *authortest.Author, all ...ledger.Statement) {
	w.t.Helper()
	for _, st := range all {
		if _, err := a.Ledger.Append(w.t.Context(), a.ID, []ledger.Key{a.Key}, st); err != nil {
			w.t.Fatal(err)
		}
	}
	w.hears(a)
}

func (w *standingWorld) hears(a *authortest.Author) {
	w.t.Helper()
	from := w.applied[a.ID]
	head, err := a.Ledger.Head(a.ID)
	if err != nil {
		w.t.Fatal(err)
	}
	leaves, err := a.Ledger.Leaves(a.ID, from, head.Size)
	if err != nil {
		w.t.Fatal(err)
	}
	if _, err := w.deps.Ledger.Extend(w.t.Context(), a.ID, from, leaves, head.Checkpoint); err != nil {
		w.t.Fatal(err)
	}
	if _, err := w.deps.Catalog.IndexLog(w.t.Context(), a.ID, from, head.Size); err != nil {
		w.t.Fatal(err)
	}
	w.applied[a.ID] = head.Size
}

// releases has an author release the n-th image as REPO:TAG.
func (w *standingWorld) releases(a *authortest.Author, repo, tag string, n int) ledger.Release {
	w.t.Helper()
	p, err := ledgertest.AppendRelease(w.t.Context(), a.Ledger, a.ID, a.Key, ledgertest.Release(repo, tag, n))
	if err != nil {
		w.t.Fatal(err)
	}
	w.hears(a)
	e, _, err := p.Verify()
	if err != nil {
		w.t.Fatal(err)
	}
	return *e.Release
}

// stands wants an image to stand so: "80  4 people".
func (w *standingWorld) stands(what string, a *authortest.Author, repo, want string) {
	w.t.Helper()
	if err := w.RescoreIfStale(); err != nil {
		w.t.Fatal(err)
	}
	if s, _ := w.Of(a.ID, repo); s.String() != want {
		w.t.Errorf("%s: %s stands %s, want %s", what, repo, s, want)
	}
}

// ran is a report of an author on a release, of so many four weeks before these.
func ran(of *authortest.Author, r ledger.Release, ago, days, bad int) ledger.Statement {
	s := ledger.Report{
		Author: of.ID, Repo: r.Repo, Release: r.Seq, Digest: r.Image.Digest,
		From: ledger.ReportFrom(today).AddDate(0, 0, -ago*ledger.ReportDays), Days: days, Bad: bad,
	}
	return said(s.Attest())
}

func vouch(a *authortest.Author, days int) ledger.Statement {
	j := ledger.Judgement{Of: a.ID, Until: today.AddDate(0, 0, days)}
	return said(j.Attest())
}

func said(a *ledger.Attest, err error) ledger.Statement {
	if err != nil {
		panic(err) // of a mistake in a test
	}
	return a
}

func endorse(a *authortest.Author, r ledger.Release) ledger.Statement {
	return &ledger.Endorse{Author: a.ID, Repo: r.Repo, Digest: r.Image.Digest}
}

func authors(t testing.TB, n int) []*authortest.Author {
	all := make([]*authortest.Author, n)
	for i := range all {
		all[i] = authortest.NewAuthor(t)
	}
	return all
}

// made is a journal of what ran here.
type made map[digest.Digest]runs.Days

func (m made) OwnDays(image digest.Digest) runs.Days { return m[image] }
func (m made) Names(digest.Digest) []string          { return nil }

// Ran returns everything, unless it is asked for one day. Each image ran daily until today, with its bad days last.
func (m made) Ran(from, to time.Time) map[digest.Digest]runs.Days {
	if to.Sub(from) > 24*time.Hour {
		return m
	}
	ago, out := int(today.Sub(from).Hours()/24), made{}
	for image, d := range m {
		if ago < d.Bad {
			out[image] = runs.Days{Bad: 1}
		} else if ago < d.Bad+d.Clean {
			out[image] = runs.Days{Clean: 1}
		}
	}
	return out
}

// hookedJournal calls onRead before it lists runs.
type hookedJournal struct {
	made
	onRead func()
}

func (j hookedJournal) Ran(from, to time.Time) map[digest.Digest]runs.Days {
	j.onRead()
	return j.made.Ran(from, to)
}

// called is one that knows by which name each image ran.
type called struct {
	made
	names map[digest.Digest]string
}

func (c called) Names(image digest.Digest) []string { return []string{c.names[image]} }

func isLocalRegistry(host string) bool { return host == "localhost:5000" }
