package trustpolicy

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/reputation/runs"
)

const (
	postgres  = "docker.io/library/postgres"
	lookalike = "docker.io/1ibrary/postgres"
)

// picture is the n-th image that tags were.
func picture(n int) digest.Digest { return ledgertest.Release("postgres", "17", n).Image.Digest }

// shares is that an author shares the n-th image as REPO:17 of Docker Hub.
func shares(repo string, n int) ledger.Statement {
	s := &ledger.Share{Registry: "docker.io", Release: ledgertest.Release("postgres", "17", n)}
	s.Repo, s.Created = repo[len("docker.io/"):], today.Truncate(24*time.Hour)
	return said(s.Attest())
}

func ranOf(repo string, n, ago, days, bad int) ledger.Statement {
	s := ledger.Report{Repo: repo, Digest: picture(n), From: ledger.ReportFrom(today).AddDate(0, 0, -ago*ledger.ReportDays), Days: days, Bad: bad}
	return said(s.Attest())
}

func signs(repo string, n int) ledger.Statement {
	return said(ledger.ImageSignature{Repository: repo, Digest: picture(n)}.Attest())
}

// standsElsewhere wants a repository of another registry to stand so.
func (w *standingWorld) standsElsewhere(what, repo, want string) {
	w.t.Helper()
	w.stands(what, &authortest.Author{}, repo, want)
}

// An upstream image gets its standing from trusted people and local runs, not from being shared. It keeps it when the
// tag moves.
func TestShared(t *testing.T) {
	t.Parallel()
	w := newStandingWorld(t)
	a := authors(t, 4)
	stranger, ann, bob, dan := a[0], a[1], a[2], a[3]
	w.trusts(named{"ann": {ann}, "bob": {bob}})
	w.says(ann, shares(postgres, 1))
	w.says(stranger, shares(lookalike, 1), ranOf(postgres, 1, 0, 28, 28), signs(lookalike, 1))
	w.standsElsewhere("shared alone", postgres, "-")
	w.says(ann, ranOf(postgres, 1, 0, 28, 0), ranOf(postgres, 1, 1, 28, 0))
	w.standsElsewhere("run by who shares it", postgres, "50  1 person")
	w.says(bob, signs(postgres, 1))
	w.standsElsewhere("and signed", postgres, "60  2 people")
	w.says(bob, vouch(dan, 30))
	w.says(dan, ranOf(postgres, 1, 0, 28, 0))
	w.standsElsewhere("and somebody speaks of it for whom a friend vouches", postgres, "63  3 people")
	w.says(ann, shares(postgres, 2))
	w.standsElsewhere("the tag moves", postgres, "63  3 people")
	w.standsElsewhere("a lookalike", lookalike, "-")
	image, all := w.Of("", postgres)
	want := []runs.RanSaid{
		{Who: "ann", Weight: 1, Days: runs.Days{Clean: 56}},
		{Who: "bob", Weight: 1, Endorsed: true},
		{Who: string(dan.ID), Weight: 0.25, VouchedBy: []string{"bob"}, Days: runs.Days{Clean: 28}},
	}
	if d := cmp.Diff(want, image.Said); d != "" || all != nil {
		t.Errorf("a registry stands %s; what each says (-want +got):\n%s", all, d)
	}
	hits, _, err := w.deps.Index.Search(t.Context(), index.Query{Text: "postgres"})
	if err != nil || len(hits) != 2 || hits[0].Repo != postgres {
		t.Errorf("found %v, %v", hits, err)
	}
	for _, text := range []string{"postgres", "docker.io/library/postgres", "library/postgres:17"} {
		if s, err := w.Standings(t.Context(), text); err != nil || s.Author != nil || len(s.Repositories) != 1 || s.Repositories[0].Ref != postgres || s.Repositories[0].Score != 63 {
			t.Errorf("%s: %+v, %v", text, s.Repositories, err)
		}
	}
	if s, err := w.Standings(t.Context(), lookalike); err != nil || len(s.Repositories) != 0 {
		t.Errorf("a lookalike: %+v, %v", s.Repositories, err)
	}
	if _, err := w.Standings(t.Context(), "nobody"); err == nil {
		t.Error("a word that names nobody is no error")
	}
}

// Local runs of an upstream image count, and are reported, only once someone shares the image.
func TestSharedRanHere(t *testing.T) {
	t.Parallel()
	w := newStandingWorld(t)
	a := authors(t, 2)
	names := map[digest.Digest]string{picture(1): "postgres:17", picture(2): "localhost:5000/" + postgres + ":17", picture(3): "localhost:5000/postgres:17"}
	w.deps.Journal = called{made{picture(1): {Clean: 10}, picture(2): {Clean: 15}, picture(3): {Clean: 20}}, names}
	w.standsElsewhere("nobody shares it", postgres, "-")
	told := func(want ...api.RanReport) {
		t.Helper()
		r, err := w.Reports(t.Context())
		if d := cmp.Diff(append([]api.RanReport{}, want...), r.Reports); err != nil || d != "" {
			t.Errorf("%v; what would be told (-want +got):\n%s", err, d)
		}
	}
	told()
	w.says(a[0], shares(postgres, 1))
	w.standsElsewhere("by a stranger", postgres, "25  1 person")
	from := ledger.ReportFrom(today).AddDate(0, 0, -28)
	one := api.RanReport{Repo: postgres, Digest: picture(1).String(), From: from, Days: 7}
	told(one)
	w.says(a[0], shares(postgres, 2), shares(postgres, 3))
	w.standsElsewhere("pulled by this node's registry, and not what was pushed there", postgres, "33  1 person")
	told(api.RanReport{Repo: postgres, Digest: picture(2).String(), From: from, Days: 14}, one)
}

// An upstream or author repository that serves the digest of a well-rated image does not inherit its standing, even if
// it also ran locally.
func TestThreatBorrowedDigestElsewhere(t *testing.T) {
	t.Parallel()
	w := newStandingWorld(t)
	a := authors(t, 2)
	thief := a[0]
	names := map[digest.Digest]string{picture(1): "postgres:17"}
	w.deps.Journal = called{made{picture(1): {Clean: 30}}, names}
	if err := w.Rescore(); err != nil {
		t.Fatal(err)
	}
	names[picture(1)] = lookalike + ":17"
	w.says(thief, shares(lookalike, 1))
	w.standsElsewhere("a lookalike", lookalike, "-")
	w.says(a[1], shares(postgres, 1))
	r := ledgertest.Release("postgres", "17", 1)
	if _, err := ledgertest.AppendRelease(t.Context(), thief.Ledger, thief.ID, thief.Key, r); err != nil {
		t.Fatal(err)
	}
	w.hears(thief)
	w.standsElsewhere("the real one", postgres, "50  1 person")
	w.standsElsewhere("the lookalike still", lookalike, "-")
	w.stands("the same bytes released", thief, "postgres", "-")
}

// An image's publisher, and people vouched for only by the publisher, cannot rate it under its upstream name.
func TestThreatSelfPraiseElsewhere(t *testing.T) {
	t.Parallel()
	w := newStandingWorld(t)
	a := authors(t, 3)
	ann, puppet, bob := a[0], a[1], a[2]
	w.trusts(named{"ann": {ann}, "bob": {bob}})
	if _, err := ledgertest.AppendRelease(t.Context(), ann.Ledger, ann.ID, ann.Key, ledgertest.Release("postgres", "17", 1)); err != nil {
		t.Fatal(err)
	}
	w.says(ann, shares(postgres, 1), signs(postgres, 1), ranOf(postgres, 1, 0, 28, 0), vouch(puppet, 30))
	w.says(puppet, signs(postgres, 1), ranOf(postgres, 1, 0, 28, 0))
	w.standsElsewhere("praised by who made it", postgres, "-")
	w.says(bob, signs(postgres, 1))
	w.standsElsewhere("and by another", postgres, "33  1 person")
}
