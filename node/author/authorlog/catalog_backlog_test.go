package authorlog

import (
	"testing"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authortest"
)

// indexAhead puts the entries of author's log that the index lacks into the backlog.
func indexAhead(t *testing.T, x *Catalog, author ledger.AuthorID) {
	t.Helper()
	head, err := x.deps.Ledger.Head(author)
	must(t, err)
	x.SetBacklogThreshold(0)
	_, err = x.indexAheadOfSearch(t.Context(), unindexedRange{author, x.deps.Index.Applied()[author], head.Size}, func(uint64) {})
	must(t, err)
}

func wantSearchable(t *testing.T, x *Catalog, want int, lag api.LogLag) {
	t.Helper()
	_, total, err := x.deps.Index.Search(t.Context(), index.Query{Text: "app"})
	if err != nil || total != want || x.Lag() != lag {
		t.Errorf("a search finds %d, %v, with the lag %+v; want %d with %+v", total, err, x.Lag(), want, lag)
	}
}

func TestFetchGoesAheadOfSearch(t *testing.T) {
	t.Parallel()
	const n = 5
	x := ofMany(t, n)
	me := x.deps.Me
	indexAhead(t, x, me.ID)
	wantSearchable(t, x, 0, api.LogLag{Total: n + 1})
	if found := x.ReleasesBy(me.ID, ledgertest.Release("app", "1.3", 3).Image.Digest); len(found) != 1 {
		t.Errorf("a digest has the releases %v", found)
	}

	ledgertest.Append(t, x.deps.Ledger, me.ID, me.Key, "app", "2", n)
	_, err := x.IndexLog(t.Context(), me.ID, n+1, n+2)
	must(t, err)
	if applied := x.deps.Index.Applied()[me.ID]; applied > 1 {
		t.Errorf("a restart would index only from entry %d on", applied)
	}
	must(t, x.CompleteIndex(t.Context()))
	wantSearchable(t, x, n+1, api.LogLag{})
	if applied := x.deps.Index.Applied()[me.ID]; applied != n+2 {
		t.Errorf("the index has %d entries without a gap, want %d", applied, n+2)
	}
}

func TestIndexIsCompletedAfterRestart(t *testing.T) {
	t.Parallel()
	x := ofMany(t, 5)
	_, err := x.ComputeLag(t.Context())
	must(t, err)
	must(t, x.CompleteIndex(t.Context()))
	wantSearchable(t, x, 5, api.LogLag{})
}

func TestKnownLogSkipsBacklog(t *testing.T) {
	t.Parallel()
	x := ofMany(t, 2)
	me := x.deps.Me
	_, err := x.IndexLog(t.Context(), me.ID, 0, 3)
	must(t, err)
	_, err = x.deps.Ledger.Append(t.Context(), me.ID, []ledger.Key{me.Key}, &ledger.Revoke{Repo: "app", Tag: "1.0"})
	must(t, err)
	indexAhead(t, x, me.ID)
	wantSearchable(t, x, 1, api.LogLag{})
}

func TestBacklogSkipsEvictedLog(t *testing.T) {
	t.Parallel()
	x, alice := ofMany(t, 0), authortest.NewAuthor(t)
	alice.Release(t, "1", authortest.FakeInfohash)
	authortest.ImportLog(t, x.deps.Ledger, alice)
	indexAhead(t, x, alice.ID)
	must(t, x.deps.Ledger.Evict(t.Context(), alice.ID))
	must(t, x.CompleteIndex(t.Context()))
	wantSearchable(t, x, 0, api.LogLag{})
}

func TestVoidTagIsKnownWhileSearchIsBehind(t *testing.T) {
	t.Parallel()
	x, ctx := ofMany(t, 0), t.Context()
	keys := func(n uint64) ledger.KeySet {
		return ledger.KeySet{
			Keys: []ledger.PublicKey{ledgertest.Key(n).Public()}, Threshold: 1,
			Next: []string{ledgertest.Key(n + 1).Public().Fingerprint()}, NextThreshold: 1,
		}
	}
	in := ledger.Inception{Network: "public", Keys: keys(1).Keys, Threshold: 1, Next: keys(1).Next, NextThreshold: 1}
	author, err := x.deps.Ledger.Incept(ctx, in, ledgertest.Key(1))
	must(t, err)
	ledgertest.Append(t, x.deps.Ledger, author, ledgertest.Key(1), "app", "stolen", 1)
	_, err = x.deps.Ledger.Recover(ctx, author, []ledger.Key{ledgertest.Key(2)}, keys(2), 1)
	must(t, err)
	indexAhead(t, x, author)
	if r, err := x.Resolve(ctx, author, "app", "stolen"); err != nil || r.Revoked == "" {
		t.Errorf("the void tag is %+v, %v", r, err)
	}
}
