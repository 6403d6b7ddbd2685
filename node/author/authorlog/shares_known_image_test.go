package authorlog

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/author/people"
)

// The digest reported by trusted sharers wins, or else the majority's. Other digests are listed too.
func TestKnown(t *testing.T) {
	t.Parallel()
	x := ofMany(t, 0)
	x.SetTrustedAuthors(nil)
	now := time.Date(2026, 12, 24, 0, 0, 0, 0, time.UTC)
	digestOf := func(n int) string { return ledgertest.Release("library/postgres", "17", n).Image.Digest.String() }
	var all []*authortest.Author
	for _, said := range []struct{ n, day int }{{1, 3}, {1, 5}, {2, 9}, {2, 10}, {2, 11}} {
		a := authortest.NewAuthor(t)
		shares(t, a, said.n, said.day)
		keep(t, x, a)
		all = append(all, a)
	}
	for _, test := range []struct {
		name     string
		trusted  []int
		first    int
		disputed bool
		summary  string
	}{
		{"nobody is trusted", nil, 2, true, "shared by 5 people; they disagree: 2 digests"},
		{"one is trusted", []int{1}, 1, false, "shared by 5 people, 1 of them yours; yours say the same since 5 December, others do not"},
		{"two agree", []int{0, 1}, 1, false, "shared by 5 people, 2 of them yours; yours say the same since 3 December, others do not"},
		{"two disagree", []int{0, 4}, 2, true, "shared by 5 people, 2 of them yours; they disagree: 2 digests"},
	} {
		var authors []ledger.AuthorID
		for _, i := range test.trusted {
			authors = append(authors, all[i].ID)
		}
		x.SetTrustedAuthors(authors)
		name, k, err := x.Shares.Lookup(t.Context(), &people.Trust{}, " postgres:17 ")
		if err != nil || name != postgres {
			t.Fatalf("%s: %s, %v", test.name, name, err)
		}
		if k.Digests[0].Digest != digestOf(test.first) || k.Disputed != test.disputed || len(k.Digests) != 2 || len(k.Trusted) != len(authors) {
			t.Errorf("%s: %+v", test.name, k.Shared)
		}
		if d := cmp.Diff(test.summary, k.Summary(now)); d != "" {
			t.Errorf("%s (-want +got):\n%s", test.name, d)
		}
	}
	for text, found := range map[string]bool{
		digestOf(1): true, "postgres@" + digestOf(2): true, "debian@" + digestOf(2): false, "postgres:16": false,
		"magnet:?xt=urn:btih:" + ledgertest.Release("library/postgres", "17", 1).Infohash: true,
		"magnet:?xt=urn:btih:" + authortest.FakeInfohash:                                  false,
	} {
		if name, _, err := x.Shares.Lookup(t.Context(), &people.Trust{}, text); (err == nil && name == postgres) != found {
			t.Errorf("%s: %q, %v", text, name, err)
		}
	}
}
