package authorkeys

import "testing"

func TestMarkRestored(t *testing.T) {
	t.Parallel()
	dir := In(t.TempDir())
	is := func(want bool) {
		t.Helper()
		if got, err := dir.IsRestored(); got != want || err != nil {
			t.Errorf("restored: %v, %v; want %v", got, err, want)
		}
	}
	is(false)
	for range 2 {
		if err := dir.MarkRestored(); err != nil {
			t.Fatal(err)
		}
		is(true)
	}
	for range 2 {
		if err := dir.clearRestoredMark(); err != nil {
			t.Fatal(err)
		}
		is(false)
	}
}
