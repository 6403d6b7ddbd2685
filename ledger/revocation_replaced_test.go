package ledger_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
)

// In a history, 1=a releases image a as app:1, -1 revokes that tag, and -1/2 spares the entries up to 2. After a bar,
// only the proofs of the entries have arrived. w1 is a founder's withdrawal of app:1.
func TestRevokedTagCoversReplacedReleases(t *testing.T) {
	t.Parallel()
	for history, want := range map[string][]uint64{
		"1=a latest=a latest=b -1":          {1, 2},
		"1=a latest=a -1 latest=b":          {1},
		"1=a latest=a latest=b -1 latest=a": {1, 2},
		"1=a latest=a latest=b -1 1=c -1":   {1, 2, 5},
		"1=a latest=a latest=b 1=c -1":      {1, 4},
		"latest=a 1=a latest=b -1/1":        {2},
		"1=a latest=a latest=b -1/1":        nil,
		"1=a latest=a latest=b | -1":        {1, 2},
		"1=a latest=a | latest=b -1":        {1, 2},
		"1=a latest=a | -1 latest=b":        {1},
		"1=a latest=a latest=b w1":          {1, 2},
		"1=a latest=a w1":                   {1},
	} {
		t.Run(history, func(t *testing.T) {
			l, key := ledger.New(ledger.NewMem(), "test"), ledgertest.Key(1)
			author := ledgertest.Author(t, l, key)
			var logged []*ledger.Entry
			if err := l.EntriesOf(t.Context(), author, 0, func(e *ledger.Entry) error {
				logged = append(logged, e)
				return nil
			}); err != nil {
				t.Fatal(err)
			}
			stored, proven, _ := strings.Cut(history, "|")
			for step := range strings.FieldsSeq(strings.TrimSuffix(stored, "w1")) {
				p, err := l.Append(t.Context(), author, []ledger.Key{key}, statementOfStep(step))
				if err != nil {
					t.Fatal(err)
				}
				e, _, _ := p.Verify()
				logged = append(logged, e)
				revokedAmong(t, l, logged) // fills the cache, which later entries must update
			}
			others := []*ledger.Entry{logged[0]}
			for i, step := range strings.Fields(proven) {
				e := &ledger.Entry{Author: author, Index: uint64(len(logged) + i), Statement: statementOfStep(step)}
				e.Release, _ = e.Statement.(*ledger.Release)
				others = append(others, e)
			}
			l.ApplyRestrictions(func(ledger.AuthorID) []*ledger.Entry { return others })
			if strings.HasSuffix(stored, "w1") {
				w := ledger.Withdrawal{Author: author, Repo: "app", Tag: "1", Through: 1}
				l.ApplyWithdrawals(func(e *ledger.Entry) string { return map[bool]string{true: "withdrawn"}[w.Covers(e)] })
			}
			if got := revokedAmong(t, l, logged); !slices.Equal(got, want) {
				t.Errorf("revoked entries: %v, want %v", got, want)
			}
		})
	}
}

func statementOfStep(step string) ledger.Statement {
	if tag, image, ok := strings.Cut(step, "="); ok {
		r := ledgertest.Release("app", tag, 1)
		r.Image.Digest = digest.FromString(image)
		return &r
	}
	tag, spared, _ := strings.Cut(step[1:], "/")
	lastValid, _ := strconv.ParseUint(spared, 10, 64)
	return &ledger.Revoke{Repo: "app", Tag: tag, LastValid: lastValid}
}

func revokedAmong(t *testing.T, l *ledger.Ledger, entries []*ledger.Entry) (revoked []uint64) {
	t.Helper()
	for _, e := range entries {
		if e.Release == nil {
			continue
		}
		s, err := l.Standing(e)
		if err != nil {
			t.Fatal(err)
		}
		if s.Revoked != "" {
			revoked = append(revoked, e.Index)
		}
	}
	return revoked
}
