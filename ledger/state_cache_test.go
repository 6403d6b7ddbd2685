package ledger

import (
	"strconv"
	"testing"
)

// An evicted state is rebuilt from all staged entries, which would make a long download quadratic.
func TestStateOfLongDownloadStaysCached(t *testing.T) {
	t.Parallel()
	for _, items := range []int{5000, maxIdleItems + 1} {
		l := New(NewMem(), "public")
		s := l.acquire("alice")
		s.staged = &logState{authorState: newAuthorState()}
		for i := range items {
			s.staged.authorState.changed[strconv.Itoa(i)] = nil
		}
		for part := range 100 {
			l.release(s)
			if l.items > items || l.acquire("alice") != s {
				t.Fatalf("a state of %d items is miscounted or evicted after part %d", items, part)
			}
		}
	}
}
