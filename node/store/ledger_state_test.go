package store

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
)

// many are changes that do not fit beside a head.
func many(value string) []ledger.Item {
	var out []ledger.Item
	for i := range maxDirect + 10 {
		out = append(out, ledger.Item{Key: fmt.Sprintf("tag/%05d", i), Value: []byte(value)})
	}
	return out
}

func commitState(t *testing.T, l ledger.Store, a ledger.AuthorID, first uint64, changes []ledger.Item) error {
	t.Helper()
	leaf := []byte("leaf")
	n := tlog.StoredHashCount(int64(first+1)) - tlog.StoredHashCount(int64(first))
	return l.Commit(t.Context(), a, first, [][]byte{leaf}, make([]tlog.Hash, n), changes,
		ledger.Head{Author: a, Size: first + 1, Checkpoint: []byte("note")})
}

// A large state change is visible from its commit on, even if a crash delays moving its redo records.
func TestLargeChangeSurvivesCrash(t *testing.T) {
	t.Parallel()
	s := open(t)
	l := s.Ledgers()
	a := author("a")
	if err := commitState(t, l, a, 0, many("old")); err != nil {
		t.Fatal(err)
	}
	changes := many("new")
	changes[7].Value = nil
	if err := commitState(t, l, a, 1, changes); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		wantStates(t, l, a, len(changes)-1, "new")
		s = openAt(t, closed(t, s))
		l = s.Ledgers()
	}
	if err := commitState(t, l, a, 2, []ledger.Item{{Key: "tag/00007", Value: []byte("new")}}); err != nil {
		t.Fatal(err)
	}
	wantStates(t, l, a, len(changes), "new")
	if n := recordsUnder(t, s, redoPrefix) + recordsUnder(t, s, applyPrefix); n != 0 {
		t.Errorf("%d records of the change are left", n)
	}
}

// A page of a pending state has its changes and deletions, and costs no more than its size.
func TestPageOfPendingState(t *testing.T) {
	l, a := open(t).Ledgers(), author("a")
	item := func(key, value string) ledger.Item { return ledger.Item{Key: key, Value: []byte(value)} }
	before := []ledger.Item{item("r/a", "1"), item("r/b", "1"), item("r/d", "1"), item("r/e", "1"), item("r/g", "1")}
	changes := []ledger.Item{{Key: "r/a"}, {Key: "r/b"}, item("r/c", "2"), item("r/e", "2"), item("r/f", "2"), {Key: "r/g"}}
	for i, items := range [][]ledger.Item{before, append(changes, many("2")...)} {
		if err := commitState(t, l, a, uint64(i), items); err != nil {
			t.Fatal(err)
		}
	}
	all := []ledger.Item{item("r/c", "2"), item("r/d", "1"), item("r/e", "2"), item("r/f", "2")}
	for _, after := range []string{"", "a", "c", "d", "f"} {
		for limit := range 6 {
			got, err := l.StatesAfter(a, "r/", after, limit)
			if diff := cmp.Diff(ledger.ItemsAfter(all, "r/", after, limit), got); err != nil || diff != "" {
				t.Errorf("%d after %q: %v\n%s", limit, after, err, diff)
			}
		}
	}
	if n := testing.AllocsPerRun(5, func() { _, _ = l.StatesAfter(a, "tag/", "", 1) }); n > maxDirect/4 {
		t.Errorf("one item takes %.0f allocations", n)
	}
}

// Redo records from a crash before the commit never take effect.
func TestRemainsOfALargeChange(t *testing.T) {
	t.Parallel()
	s := open(t)
	l := s.Ledgers()
	a := author("a")
	if err := commitState(t, l, a, 0, []ledger.Item{{Key: "keys", Value: []byte("good")}}); err != nil {
		t.Fatal(err)
	}
	for _, key := range []string{"keys", "tag/remains"} {
		put(t, s, redoPrefix+string(a)+"/"+key, "\x01remains")
	}
	wantStates(t, l, a, 1, "good")
	if err := commitState(t, l, a, 1, []ledger.Item{{Key: "x", Value: []byte("good")}}); err != nil {
		t.Fatal(err)
	}
	wantStates(t, l, a, 2, "good")
	if err := commitState(t, l, a, 2, many("good")); err != nil {
		t.Fatal(err)
	}
	wantStates(t, l, a, 2+len(many("")), "good")
}

// The next commit finishes moving redo records after a crash.
func TestMoveIsRepeated(t *testing.T) {
	t.Parallel()
	s := open(t)
	l := s.Ledgers()
	a := author("a")
	if err := commitState(t, l, a, 0, many("good")); err != nil {
		t.Fatal(err)
	}
	for i := range 100 { // moved, and what follows was not reached
		put(t, s, itemPrefix+string(a)+"/"+fmt.Sprintf("tag/%05d", i*3), "good")
	}
	wantStates(t, l, a, len(many("")), "good")
	if err := commitState(t, l, a, 1, nil); err != nil {
		t.Fatal(err)
	}
	wantStates(t, l, a, len(many("")), "good")
	if n := recordsUnder(t, s, redoPrefix) + recordsUnder(t, s, applyPrefix); n != 0 {
		t.Errorf("%d records of the change are left", n)
	}
}

// wantStates wants n items that all have a value.
func wantStates(t *testing.T, l ledger.Store, a ledger.AuthorID, n int, value string) {
	t.Helper()
	items, err := l.States(a)
	if err != nil || len(items) != n {
		t.Fatalf("%d items, want %d: %v", len(items), n, err)
	}
	for _, it := range items {
		one, err := l.State(a, it.Key)
		if string(it.Value) != value || string(one) != value || err != nil {
			t.Fatalf("item %s is %q and %q, %v, want %q", it.Key, it.Value, one, err, value)
		}
	}
	var paged []ledger.Item
	for after := ""; ; after = paged[len(paged)-1].Key {
		page, err := l.(Ledgers).StatesAfter(a, "", after, 1000)
		if err != nil {
			t.Fatal(err)
		}
		if paged = append(paged, page...); len(page) < 1000 {
			break
		}
	}
	if !reflect.DeepEqual(items, paged) { // cmp takes seconds for so many
		t.Errorf("page by page (-at once +paged):\n%s", cmp.Diff(items, paged))
	}
	if _, err := l.State(a, "tag/remains"); !errors.Is(err, ledger.ErrNotFound) {
		t.Errorf("what was never committed: %v", err)
	}
}

func closed(t *testing.T, s *Store) string {
	t.Helper()
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	return s.disk.dir
}

func recordsUnder(t *testing.T, s *Store, prefix string) int {
	t.Helper()
	g := newGroupWrite(s)
	defer func() { g.txn.Discard() }()
	keys, err := g.keys(prefix)
	if err != nil {
		t.Fatal(err)
	}
	return len(keys)
}

// One group commit can mix large and small state changes of several authors.
func TestLargeChangesTogether(t *testing.T) {
	t.Parallel()
	l := open(t).Ledgers()
	errs := make(chan error)
	for i := range 12 {
		go func() {
			changes := []ledger.Item{{Key: "keys", Value: []byte(strings.Repeat("x", 400))}}
			if i%2 == 0 {
				changes = many(strings.Repeat("x", 400))
			}
			errs <- commitState(t, l, author(fmt.Sprint(i)), 0, changes)
		}()
	}
	for range 12 {
		if err := <-errs; err != nil {
			t.Error(err)
		}
	}
	for i := range 12 {
		n := 1
		if i%2 == 0 {
			n = maxDirect + 10
		}
		wantStates(t, l, author(fmt.Sprint(i)), n, strings.Repeat("x", 400))
	}
}

func FuzzDecodeChange(f *testing.F) {
	for _, s := range []string{"", "\x00", "\x01", "\x01value", "\x00x", "\x02"} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if v, err := decodeChange(b); err == nil && string(encodeChange(v)) != string(b) {
			t.Errorf("%q re-encodes to %q", b, encodeChange(v))
		}
	})
}
