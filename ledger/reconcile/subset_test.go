package reconcile

import (
	"slices"
	"testing"

	"github.com/dockchains/dockchain/ledger"
)

func TestSubsetIgnoresOtherLogs(t *testing.T) {
	t.Parallel()
	var all []Head
	for n := range 20_000 {
		all = append(all, headOf(n, 2))
	}
	const stored = 8000 // more than fit into one request
	mine, theirs := indexOf(t, append(slices.Clone(all[2:stored]), headOf(1, 1))...), indexOf(t, all...)
	authors := []ledger.AuthorID{all[0].Author} // duplicates are allowed
	for _, h := range all[:stored] {
		authors = append(authors, h.Author)
	}
	s, err := NewSubset(mine, authors)
	if err != nil {
		t.Fatal(err)
	}
	var got, heads []Head
	traffic := 0
	for req, done := s.First(), false; !done; got = append(got, heads...) {
		answer, err := theirs.Respond(req)
		if err != nil || CoversAll(req) {
			t.Fatalf("covers all: %v, error: %v", CoversAll(req), err)
		}
		traffic += len(req) + len(answer)
		if req, heads, done, err = s.Next(answer); err != nil {
			t.Fatal(err)
		}
	}
	if want := slices.SortedFunc(slices.Values(all[:2]), byID); !slices.Equal(got, want) || traffic > 13*stored {
		t.Errorf("found %v with %d bytes, want %v", got, traffic, want)
	}
	if !CoversAll(New(mine).First()) || !CoversAll(New(NewIndex()).First()) {
		t.Error("an ordinary session does not cover all logs")
	}
}
