package authorlog

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/dockchains/dockchain/ledger/reconcile"
	"github.com/dockchains/dockchain/node/author/authortest"
)

func TestRateMeter(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := rateMeter{since: time.Now()}
		for _, step := range []struct {
			name   string
			bytes  int
			took   time.Duration
			useful bool
			next   int
		}{
			{"one quick entry", 1500, 0, false, firstBatchSize},
			{"a fast link", 16 << 20, time.Second, true, reconcile.MaxPull},
			{"a slow link", 100_000, 2 * batchTime, true, 50_000},
			{"a trickle", firstBatchSize, 9 * time.Second, false, firstBatchSize},
		} {
			time.Sleep(step.took)
			if useful := m.add(step.bytes); useful != step.useful || m.batchSize() != step.next {
				t.Errorf("%s: useful %v, next batch %d", step.name, useful, m.batchSize())
			}
		}
	})
}

func TestOnlyNewEntriesOfTheNeededLogAreProgress(t *testing.T) {
	t.Parallel()
	s, calls := start(t, authortest.OpenStores(t), fixtureConfig{}).Syncer, 0
	stop := s.OnLogProgress(Target{Author: "alice"}, func() { calls++ })
	defer s.OnLogProgress(Target{}, func() { t.Error("a log that nobody requested counts for a link") })()
	s.reportProgress("alice", 100)
	s.reportProgress("alice", 50) // the download has started over
	s.reportProgress("bob", 200)
	stop()
	s.reportProgress("alice", 200)
	if calls != 1 {
		t.Errorf("%d calls, want 1", calls)
	}
}
