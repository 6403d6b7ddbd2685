//go:build e2e

package trustpolicy

import (
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
)

// Ratings by untrusted authors change no standing and crowd out nobody, even if they fill every bounded list.
func TestThreatStrangersJudge(t *testing.T) {
	t.Parallel()
	w := newStandingWorld(t)
	a := authors(t, 3)
	good, bad, ann := a[0], a[1], a[2]
	w.trusts(named{"ann": {ann}})
	tried, made := w.releases(good, "nginx", "1", 1), w.releases(bad, "nginx", "1", 2)
	for _, stranger := range authors(t, 70) {
		all := []ledger.Statement{ran(good, tried, 0, 28, 28), ran(bad, made, 0, 28, 0), vouch(bad, 30)}
		for i := range 16 {
			all = append(all, &ledger.Endorse{Author: bad.ID, Repo: "nginx", Digest: made.Image.Digest, Comment: strings.Repeat("!", i)})
		}
		w.says(stranger, all...)
	}
	w.crowd(1000, ran(bad, made, 0, 28, 0))
	if full, err := w.deps.Store.About(made.Image.Digest.String(), ""); err != nil || len(full) < 1000 {
		t.Fatalf("%d statements on the image, %v: the list is not full", len(full), err)
	}
	w.says(ann, ran(good, tried, 0, 28, 0))
	w.stands("what a friend runs", good, "nginx", "48  1 person")
	w.stands("what strangers praise", bad, "nginx", "-")
	hits, total, err := w.deps.Index.Search(t.Context(), index.Query{Text: "nginx"})
	if err != nil || total != 2 || hits[0].Author != good.ID {
		t.Errorf("%d found, first %s: %v", total, hits[0].Ref(), err)
	}
}

// crowd has so many strangers say the same, and this node read it, as by gossip from everywhere.
func (w *standingWorld) crowd(n int, st ledger.Statement) {
	w.t.Helper()
	var g errgroup.Group
	g.SetLimit(64)
	for _, a := range authors(w.t, n) {
		g.Go(func() error {
			_, err := a.Ledger.Append(w.t.Context(), a.ID, []ledger.Key{a.Key}, st)
			if err != nil {
				return err
			}
			head, err := a.Ledger.Head(a.ID)
			if err != nil {
				return err
			}
			leaves, err := a.Ledger.Leaves(a.ID, 0, head.Size)
			if err == nil {
				_, err = w.deps.Ledger.Extend(w.t.Context(), a.ID, 0, leaves, head.Checkpoint)
			}
			if err == nil {
				_, err = w.deps.Catalog.IndexLog(w.t.Context(), a.ID, 0, head.Size)
			}
			return err
		})
	}
	if err := g.Wait(); err != nil {
		w.t.Fatal(err)
	}
}
