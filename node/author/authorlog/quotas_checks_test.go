package authorlog

import (
	"testing"

	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node/author/authortest"
)

// newLimited decides on room with a new node's stores.
func newLimited(t *testing.T, cfg quota.Config) *Quotas {
	t.Helper()
	return open(t, authortest.OpenStores(t), fixtureConfig{Quota: cfg}).Quotas
}

func TestUsageIsMeasuredIncrementally(t *testing.T) {
	t.Parallel()
	x := newLimited(t, quota.Config{})
	a := authortest.NewAuthor(t)
	for range 3 {
		a.Release(t, "1", authortest.FakeInfohash)
		authortest.ImportLog(t, x.deps.Ledger, a)
		head, err := a.Ledger.Head(a.ID)
		if err != nil {
			t.Fatal(err)
		}
		leaves, err := a.Ledger.Leaves(a.ID, 0, head.Size)
		if err != nil {
			t.Fatal(err)
		}
		want := quota.Room{Entries: int64(head.Size), Bytes: int64(SizeOf(leaves))}
		if got, err := x.UsageOf(t.Context(), a.ID); err != nil || got != want {
			t.Errorf("held %+v (%v), want %+v", got, err, want)
		}
	}
}
