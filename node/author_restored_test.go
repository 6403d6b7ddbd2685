package node

import "testing"

func TestMarkRestored(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	is := func(want bool) {
		t.Helper()
		if got, err := IsRestored(home); got != want || err != nil {
			t.Errorf("restored: %v, %v; want %v", got, err, want)
		}
	}
	is(false)
	for range 2 {
		if err := MarkRestored(home); err != nil {
			t.Fatal(err)
		}
		is(true)
	}
	for range 2 {
		if err := (authorFiles{Config{Home: home}.authorDir()}).clearRestoredMark(); err != nil {
			t.Fatal(err)
		}
		is(false)
	}
}
