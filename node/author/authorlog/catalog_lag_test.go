package authorlog

import (
	"fmt"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authortest"
)

// ofMany is a catalogue whose ledger has the releases app:1.0 to app:1.N of its author,
// and whose index has none.
func ofMany(t testing.TB, n int) *Catalog {
	t.Helper()
	d := authortest.OpenStores(t)
	x := open(t, d, fixtureConfig{}).Catalog
	for i := range n {
		ledgertest.Append(t, d.Ledger, d.Me.ID, d.Me.Key, "app", fmt.Sprintf("1.%d", i), i)
	}
	return x
}

// Resolving names, listing tags and finding the newest release work while the index lags. Search works once it has
// caught up.
func TestWithoutIndex(t *testing.T) {
	t.Parallel()
	const n = 30
	x := ofMany(t, n)
	lacks, err := x.ComputeLag(t.Context())
	if lag := x.Lag(); err != nil || lacks != n+1 || lag != (api.LogLag{Total: n + 1}) { // with the inception
		t.Fatalf("lacks %d, %+v, %v", lacks, lag, err)
	}
	target, err := x.ParseTarget("me/app:1.7")
	if err != nil {
		t.Fatal(err)
	}
	records, err := x.LocalRecords(t.Context(), target)
	if err != nil || len(records) != 1 || records[0].Tag != "1.7" {
		t.Fatalf("1.7 is %v, %v", records, err)
	}
	newest, err := x.Newest(t.Context(), x.deps.Me.ID, "app", func(tag string) bool { return !strings.HasSuffix(tag, "9") })
	if err != nil || newest.Tag != "1.28" {
		t.Errorf("the newest is %s, %v", newest.Tag, err)
	}
	if _, err := x.Resolve(t.Context(), x.deps.Me.ID, "app", "2.0"); !api.IsNotFound(err) {
		t.Errorf("2.0: %v", err)
	}
	for range 2 { // the second time there is nothing to do
		if _, err := x.CatchUp(t.Context(), nil); err != nil {
			t.Fatal(err)
		}
	}
	if _, total, err := x.deps.Index.Search(t.Context(), index.Query{Text: "app"}); err != nil || total != n || x.Lag() != (api.LogLag{}) {
		t.Errorf("found %d, %v; still %+v", total, err, x.Lag())
	}
}

// Newest skips revoked releases.
func TestNewestSkipsRevoked(t *testing.T) {
	t.Parallel()
	x := ofMany(t, 3)
	if _, err := x.deps.Ledger.Append(t.Context(), x.deps.Me.ID, []ledger.Key{x.deps.Me.Key}, &ledger.Revoke{Repo: "app", Tag: "1.2", LastValid: 1, Reason: "broken"}); err != nil {
		t.Fatal(err)
	}
	newest, err := x.Newest(t.Context(), x.deps.Me.ID, "app", func(string) bool { return true })
	if err != nil || newest.Tag != "1.1" {
		t.Errorf("the newest is %s, %v", newest.Tag, err)
	}
}

// A rebuild cancels the running indexing pass and misses no entry.
func TestRebuildTakesOver(t *testing.T) {
	t.Parallel()
	x := ofMany(t, 10)
	if _, err := x.ComputeLag(t.Context()); err != nil {
		t.Fatal(err)
	}
	done := make(chan error, 1)
	n, err := 0, error(nil)
	if _, cerr := x.CatchUp(t.Context(), func(api.Progress) {
		go func() {
			n, err = x.RebuildIndex(t.Context(), nil)
			done <- err
		}()
	}); cerr != nil {
		t.Log("the pass was ended:", cerr)
	}
	if err := <-done; err != nil || n != 11 {
		t.Fatalf("read %d, %v", n, err)
	}
	if got, err := x.deps.Index.Len(); err != nil || got != 10 {
		t.Errorf("%d are in the index, %v", got, err)
	}
}

func BenchmarkCatchUp(b *testing.B) {
	x := ofMany(b, 10_000)
	for b.Loop() {
		if _, err := x.RebuildIndex(b.Context(), nil); err != nil {
			b.Fatal(err)
		}
	}
}
