package journal

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/reputation/runs"
)

// A journal deleted without a local trace is recorded exactly once when a witness reports it, also across restarts.
func TestLost(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t)
	j := open(t, cfg)
	add(t, j, 0, 5)
	known := []witness.KnownJournal{{Number: j.Number(), Size: 5, Time: start}}
	if lost := j.Lost(known); len(lost) != 0 {
		t.Errorf("it is here, and lost: %+v", lost)
	}
	if err := os.RemoveAll(cfg.Dir); err != nil {
		t.Fatal(err)
	}
	cfg.Notes = &kv.Mem{}
	known = append(known, witness.KnownJournal{Number: 1, Time: start}, witness.KnownJournal{Number: 2, Size: 3, Time: start.Add(-500 * 24 * time.Hour)})
	k := open(t, cfg)
	if lost := k.Lost(known); len(lost) != 1 || lost[0].Journal != j.Number() || lost[0].Cosigned != 5 || !lost[0].Noticed.IsZero() {
		t.Errorf("%+v", lost)
	}
	add(t, k, 0, 1)
	for want := range 2 {
		if n, err := k.NoteKnown(t.Context(), known); err != nil || n != 1-want {
			t.Errorf("%d are news, %v", n, err)
		}
	}
	if err := k.Close(); err != nil {
		t.Fatal(err)
	}
	k = open(t, cfg)
	if n, err := k.NoteKnown(t.Context(), known); err != nil || n != 0 {
		t.Errorf("%d are news after a restart, %v", n, err)
	}
	if lost := k.Lost(known); len(lost) != 1 || !lost[0].Noticed.Equal(start) {
		t.Errorf("%+v", lost)
	}
	said := 0
	if err := k.Read(t.Context(), 0, func(_ uint64, e runs.Event) error {
		if e.Action == Lost && strings.Contains(e.Why, "5 entries") {
			said++
		}
		return nil
	}); err != nil || said != 1 {
		t.Errorf("said %d times, %v", said, err)
	}
}

// Journals replaced by any number of restores are not reported as lost.
func TestRestoredIsNotLost(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t)
	var known []witness.KnownJournal
	for n := range 4 {
		j := open(t, cfg)
		add(t, j, 0, 5)
		known = append(known, witness.KnownJournal{Number: j.Number(), Size: 5, Time: start})
		if lost := j.Lost(known); len(lost) != 0 {
			t.Errorf("after %d backups: %+v", n, lost)
		}
		cfg.Dir, cfg.Restored = filepath.Join(t.TempDir(), "journal"), start.Add(time.Duration(n+1)*time.Hour)
	}
	cfg.Restored = cfg.Restored.Add(-time.Hour) // the last of them disappeared
	if lost := open(t, cfg).Lost(known[:3]); len(lost) != 0 {
		t.Errorf("the last one disappeared: %+v", lost)
	}
}
