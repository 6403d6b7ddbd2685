package index

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestCompactFreesDisk(t *testing.T) {
	t.Parallel()
	x := openAt(t, filepath.Join(t.TempDir(), "index"))
	usage := func() int64 {
		t.Helper()
		n, err := x.DiskUsage()
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	// One batch makes one segment, which Bleve would never rewrite.
	apply(t, x, slices.Concat(corpus(900), typicalLog(9))...)
	if err := x.flush(); err != nil {
		t.Fatal(err)
	}
	before := usage()
	for id := range x.Applied() {
		if id == author("author9") {
			continue
		}
		if err := x.Forget(id); err != nil {
			t.Fatal(err)
		}
	}
	want := answers(t, x)
	for range 2 {
		if err := x.Compact(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	// Bleve does not signal the removal of files.
	for deadline := time.Now().Add(time.Minute); usage() > before/2; time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("%d of %d bytes are left", usage(), before)
		}
	}
	if diff := cmp.Diff(want, answers(t, x)); diff != "" {
		t.Errorf("answers changed (-want +got):\n%s", diff)
	}
	if n := x.Applied()[author("author9")]; n != 100 {
		t.Errorf("%d entries count as applied, want 100", n)
	}
}
