package authorlog

import (
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authortest"
)

// newSyncer hears of names and vouches, and has nobody to ask.
func newSyncer(t *testing.T) *Syncer {
	t.Helper()
	return open(t, authortest.OpenStores(t), fixtureConfig{}).Syncer
}

func TestVouchesOfTrustedAuthorsCount(t *testing.T) {
	t.Parallel()
	x := newSyncer(t)
	friend, stranger, idler, late := authortest.NewAuthor(t), authortest.NewAuthor(t), authortest.NewAuthor(t), authortest.NewAuthor(t)
	for _, by := range []*authortest.Author{friend, stranger} {
		for who, expires := range map[*authortest.Author]time.Duration{idler: time.Hour, late: -time.Hour} {
			v := &ledger.Vouch{For: who.ID, Expires: time.Now().Add(expires).UTC().Truncate(time.Second)}
			if _, err := by.Ledger.Append(t.Context(), by.ID, []ledger.Key{by.Key}, v); err != nil {
				t.Fatal(err)
			}
		}
		authortest.ImportLog(t, x.deps.Ledger, by)
	}
	want := func(who *authortest.Author, n int) {
		t.Helper()
		if got, err := x.deps.Quotas.VouchesFor(who.ID); err != nil || got != n {
			t.Errorf("%d vouches count (%v), want %d", got, err, n)
		}
	}
	want(idler, 0)
	if err := x.SetAlias(t.Context(), api.Alias{Name: "friend", Author: string(friend.ID)}); err != nil {
		t.Fatal(err)
	}
	want(idler, 1)
	want(late, 0)
	p := idler.Release(t, "1", authortest.FakeInfohash)
	if err := x.deps.Quotas.EnsureSpace(t.Context(), idler.ID, p.Inception, 2, 1000); err != nil {
		t.Errorf("an author who is vouched for: %v", err)
	}
	if err := x.deps.Quotas.EnsureSpace(t.Context(), late.ID, late.Release(t, "1", authortest.FakeInfohash).Inception, 2, 1000); err == nil {
		t.Error("there is room for an author whose vouch ran out")
	}
	if err := x.RemoveAlias(t.Context(), "friend"); err != nil {
		t.Fatal(err)
	}
	want(idler, 0)
}
