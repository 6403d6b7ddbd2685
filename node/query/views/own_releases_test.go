package views

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authortest"
)

func TestMissingReleases(t *testing.T) {
	t.Parallel()
	a := authortest.NewAuthor(t)
	own := &ownReleases{ledger: a.Ledger, author: a.ID}
	stored, lost := strings.Repeat("a", 40), strings.Repeat("b", 40)
	expect := func(step string, want *api.MissingReleases) {
		t.Helper()
		got, err := own.missing(t.Context(), func(r ownRelease) bool { return r.infohash == lost })
		if d := cmp.Diff(want, got); err != nil || d != "" {
			t.Errorf("%s: %v (-want +got):\n%s", step, err, d)
		}
	}
	a.Release(t, "1", stored)
	expect("all stored", nil)
	a.Release(t, "2", lost)
	a.Release(t, "3", lost)
	expect("two lost", &api.MissingReleases{Count: 2, Refs: []string{"me/app:3", "me/app:2"}})
	a.Release(t, "3", stored)
	expect("one replaced", &api.MissingReleases{Count: 1, Refs: []string{"me/app:2"}})
	if _, err := a.Ledger.Append(t.Context(), a.ID, []ledger.Key{a.Key}, &ledger.Revoke{Repo: "app", Tag: "2"}); err != nil {
		t.Fatal(err)
	}
	expect("the other revoked", nil)
}
