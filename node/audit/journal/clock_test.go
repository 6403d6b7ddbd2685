package journal

import (
	"testing"
	"time"

	"github.com/dockchains/dockchain/reputation/runs"
)

// months fills a journal with some months of use, a file for each.
func months(t *testing.T, j *Journal, n int) (entries uint64) {
	t.Helper()
	for m := range n {
		for i := range blockSize {
			e := event(i)
			e.At = start.AddDate(0, m-n, i%30)
			if err := j.Append(t.Context(), []runs.Event{e}); err != nil {
				t.Fatal(err)
			}
		}
	}
	return j.Size()
}

func count(t *testing.T, j *Journal) (n uint64) {
	t.Helper()
	if err := j.Read(t.Context(), 0, func(uint64, runs.Event) error { n++; return nil }); err != nil {
		t.Fatal(err)
	}
	return n
}

// A clock that briefly jumps two years ahead never causes pruning. Entries that are really old are still pruned.
func TestClockThatWasAheadRemovesNothing(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t)
	now, certain := start, start
	cfg.Now, cfg.Certain = func() time.Time { return now }, func() time.Time { return certain }
	j := open(t, cfg)
	whole := months(t, j, 10)

	now = start.AddDate(2, 0, 0)
	ahead := event(1)
	ahead.At = now
	if err := j.Append(t.Context(), []runs.Event{ahead}); err != nil {
		t.Fatal(err)
	}
	now = start
	for i := range 3 * blockSize { // up to the next files
		if err := j.Append(t.Context(), events(i, i+1)); err != nil {
			t.Fatal(err)
		}
	}
	if err := j.Tidy(); err != nil {
		t.Fatal(err)
	}
	whole += 1 + 3*blockSize
	if n := count(t, j); n != whole {
		t.Errorf("%d entries are there, of %d", n, whole)
	}
	now = start.AddDate(0, 6, 0)
	certain = now
	if err := j.Tidy(); err != nil {
		t.Fatal(err)
	}
	if n := count(t, j); n >= whole || n < whole/2 {
		t.Errorf("after half a year %d entries are there, of %d", n, whole)
	}
}

// Entries written while the clock showed 1970 expire no earlier than the entries before them.
func TestClockThatBeganIn1970RemovesNothing(t *testing.T) {
	t.Parallel()
	j := open(t, testConfig(t))
	whole := months(t, j, 2)
	for i := range 2 * blockSize {
		e := event(i)
		e.At = time.Unix(int64(i)*3600*24, 0)
		if err := j.Append(t.Context(), []runs.Event{e}); err != nil {
			t.Fatal(err)
		}
	}
	add(t, j, 0, 2*blockSize)
	if err := j.Tidy(); err != nil {
		t.Fatal(err)
	}
	if n := count(t, j); n != whole+4*blockSize {
		t.Errorf("%d entries are there, of %d", n, whole+4*blockSize)
	}
}
