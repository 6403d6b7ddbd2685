package authorlog

import (
	"fmt"
	"slices"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authortest"
)

func TestEntryCache(t *testing.T) {
	t.Parallel()
	alice, reads := authortest.NewAuthor(t), 0
	fork := &authortest.Author{Ledger: ledger.New(ledger.NewMem(), "public"), ID: alice.ID, Key: alice.Key}
	authortest.ImportLog(t, fork.Ledger, alice)
	c := NewEntryCache(alice.Ledger, func(e *ledger.Entry, isValid bool) string {
		reads++
		return fmt.Sprint(e.Statement.(*ledger.Attest).Name, " ", isValid)
	})
	sign := func(a *authortest.Author, st ledger.Statement) {
		t.Helper()
		if _, err := a.Ledger.Append(t.Context(), a.ID, []ledger.Key{a.Key}, st); err != nil {
			t.Fatal(err)
		}
	}
	about := func(name string) *ledger.Attest {
		return &ledger.Attest{
			Name:          name,
			Subject:       digest.FromString(name),
			PredicateType: "https://example.org/scan",
			Predicate:     []byte("{}"),
		}
	}
	check := func(step string, wantReads int, want ...string) {
		t.Helper()
		reads = 0
		got, err := c.Values(alice.ID, []uint64{1, 2})
		if err != nil || reads != wantReads || !slices.Equal(got, want) {
			t.Errorf("%s: got %q, %v with %d reads; want %q with %d", step, got, err, reads, want, wantReads)
		}
	}

	sign(alice, about("a"))
	check("first entry", 1, "a true")
	sign(alice, about("b"))
	check("second entry", 1, "a true", "b true")
	check("no change", 0, "a true", "b true")
	sign(alice, &ledger.Revoke{Digest: digest.FromString("a")})
	check("revocation", 2, "a false", "b true")

	if err := alice.Ledger.Forget(t.Context(), alice.ID); err != nil {
		t.Fatal(err)
	}
	check("deleted log", 0)
	for _, name := range []string{"c", "d", "e", "f"} {
		sign(fork, about(name))
	}
	authortest.ImportLog(t, alice.Ledger, fork)
	check("replaced history", 2, "c true", "d true")
}
