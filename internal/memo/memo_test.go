package memo

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

func TestValue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m Value[string, int]
		calls := 0
		want := func(key string, failure error, want int) {
			t.Helper()
			got, err := m.Get(key, func() (int, error) { calls++; return calls, failure })
			if got != want || !errors.Is(err, failure) {
				t.Errorf("Get(%q) = %d, %v, want %d, %v", key, got, err, want, failure)
			}
		}
		want("a", nil, 1)
		want("a", nil, 1)
		want("b", os.ErrClosed, 2)
		want("b", nil, 3)
		time.Sleep(maxAge - time.Second)
		want("b", nil, 3)
		time.Sleep(2 * time.Second)
		want("b", nil, 4)
	})
}

func TestMapRemembersOnlySettledVersions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m Map[string, int]
		var idle, changes Counter
		table := func() *Table[string, int] { return m.At(Join(changes.Version(), idle.Version())) }
		want := func(when string, want bool) {
			t.Helper()
			if _, got := table().Get("a"); got != want {
				t.Errorf("%s: remembered = %v, want %v", when, got, want)
			}
			table().Set("a", 1)
		}
		want("at first", false)
		want("without a change", true)
		slowReader := table()
		changes.Add()
		want("after a change", false)
		want("while the change is recent", false)
		time.Sleep(settleTime)
		table()
		slowReader.Set("a", 1)
		want("after a reader of the old version has ended", false)
		want("once the change has settled", true)
	})
}

func TestOfDir(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.Chtimes(dir, time.Time{}, time.Now().Add(-time.Hour)); err != nil {
		t.Fatal(err)
	}
	before := OfDir(dir)
	if before.IsRecent || OfDir(dir) != before {
		t.Errorf("an unchanged directory has the versions %v and %v", before, OfDir(dir))
	}
	if err := os.WriteFile(filepath.Join(dir, "new"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if OfDir(dir).Number == before.Number {
		t.Error("a new file did not change the version")
	}
}
