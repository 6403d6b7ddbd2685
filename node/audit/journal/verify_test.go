package journal

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

// Verify reports deleted and altered entries, also in an open journal, but not pruned ones. The rest stays readable
// and writable.
func TestVerify(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t)
	cfg.Size = minSize
	j := open(t, cfg)
	for at := 0; at < 8000; at += 100 {
		add(t, j, at, at+100)
	}
	verify := func(j *Journal, want ...api.JournalFault) {
		t.Helper()
		size, faults, err := j.Verify(t.Context())
		if err != nil || size != j.Size() || fmt.Sprint(faults) != fmt.Sprint(want) {
			t.Errorf("%d entries, %v, %v, want %v", size, faults, err, want)
		}
	}
	verify(j)
	if j.removed.Before == 0 || len(j.segments) < 5 {
		t.Fatalf("removed before %d, %d files", j.removed.Before, len(j.segments))
	}
	third, fourth := j.segments[2], j.segments[3]
	name := func(s segment) string { return filepath.Join(j.dir(), segmentName(s.first)+entriesExt) }
	if err := os.Remove(name(third)); err != nil {
		t.Fatal(err)
	}
	b, err := os.ReadFile(name(fourth))
	if err != nil {
		t.Fatal(err)
	}
	b[fourth.blocks[1].offset+40] ^= 1
	if err := os.WriteFile(name(fourth), b, 0o600); err != nil {
		t.Fatal(err)
	}
	bad := fourth.first + blockSize
	faults := []api.JournalFault{{From: third.first, To: third.next(), What: Missing}, {From: bad, To: bad + 1, What: Changed}}
	verify(j, faults...)
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	j = open(t, cfg)
	verify(j, faults...)
	size := int(j.Size())
	add(t, j, size, size+1000)
	if _, err := j.Last(t.Context(), Filter{Image: "app7"}, 0, 10); err != nil {
		t.Error(err)
	}
	for _, s := range j.segments[:2] {
		if err := removeSegment(j.dir(), s.first); err != nil {
			t.Fatal(err)
		}
	}
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	k := open(t, cfg)
	if _, faults, err := k.Verify(t.Context()); err != nil || len(faults) == 0 || faults[0].What != Missing || faults[0].From != k.removed.Before {
		t.Errorf("the first files are gone: %v, %v", faults, err)
	}
}

// An event takes less than 400 bytes, with all that the tree needs.
func TestSize(t *testing.T) {
	t.Parallel()
	j := open(t, testConfig(t))
	add(t, j, 0, 5000)
	if n := j.view().bytes() / 5000; n > 400 {
		t.Errorf("%d bytes an event", n)
	} else {
		t.Logf("%d bytes an event", n)
	}
}
