package authorlog

import (
	"fmt"
	"testing"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/author/authortest"
)

func TestRevokedDescriptionLeavesAllTags(t *testing.T) {
	t.Parallel()
	const tags = 1010
	x, author := open(t, authortest.OpenStores(t), fixtureConfig{}), authortest.NewAuthor(t)
	sign := func(s ledger.Statement) *ledger.Proved {
		p, err := author.Ledger.Append(t.Context(), author.ID, []ledger.Key{author.Key}, s)
		must(t, err)
		return p
	}
	want := func(from, to uint64, matches int) {
		t.Helper()
		_, err := x.Catalog.IndexLog(t.Context(), author.ID, from, to)
		must(t, err)
		if _, n, err := x.Index.Search(t.Context(), index.Query{Text: "mistake"}); n != matches || err != nil {
			t.Errorf("%d matches, want %d (%v)", n, matches, err)
		}
	}
	for n := range tags {
		r := ledgertest.Release("app", fmt.Sprint(n), n)
		if r.Description = ""; n == 0 {
			r.Description = "a mistake"
		}
		sign(&r)
	}
	authortest.ImportLog(t, x.Ledger, author)
	want(0, tags+1, tags)
	revoke := func(r ledger.Revoke, matches int) {
		t.Helper()
		p := sign(&r)
		_, err := x.Ledger.Extend(t.Context(), author.ID, p.Index, [][]byte{p.Entry}, p.Checkpoint)
		must(t, err)
		want(p.Index, p.Index+1, matches)
	}
	revoke(ledger.Revoke{Repo: "app", Tag: "0"}, tags-1)
	revoke(ledger.Revoke{Digest: ledgertest.Release("app", "0", 0).Image.Digest}, 0)
}
