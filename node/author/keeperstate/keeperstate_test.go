package keeperstate

import (
	"errors"
	"testing"
)

func TestConfirmations(t *testing.T) {
	d := In(t.TempDir())
	want := func(step string, err error, alice, bob, isCopy bool) {
		t.Helper()
		got := [...]bool{d.IsConfirmed("alice"), d.IsConfirmed("bob"), d.IsUnconfirmedCopy()}
		if err != nil || got != [...]bool{alice, bob, isCopy} {
			t.Errorf("%s: got %v, %v", step, got, err)
		}
	}
	want("new", d.MarkSoleSigner(), true, true, false)
	want("restored cache", d.MarkRestored(), false, false, false)
	want("restored keeper", d.MarkKeeper(), false, false, true)
	want("one confirms", d.Confirm("alice"), true, false, false)
	want("repaired", d.MarkShortened(), false, false, false)
	want("restored again", d.MarkRestored(), false, false, true)
	want("nobody else", d.ConfirmAll(), true, true, false)
	if d.IsSoleSigner() {
		t.Error("a restored node still vouches for its own log")
	}
}

func TestOnlyTheFirstMigrationCounts(t *testing.T) {
	for _, first := range []bool{true, false} {
		d := In(t.TempDir())
		if err := errors.Join(d.Migrate(first), d.Migrate(!first)); err != nil || d.IsKeeper() != first || d.IsPresumed() != first {
			t.Errorf("%v first: got %v, %v", first, d.IsKeeper(), err)
		}
	}
}
