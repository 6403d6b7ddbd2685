package authorlog

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/reconcile"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// A long log takes longer than any fixed timeout allows. So callers use an idle timeout, which every
// download of that log restarts while verified entries arrive at a useful rate, and while they are indexed.

const (
	// minUsefulRate is the rate of verified entries, in bytes per second, below which a peer only trickles.
	minUsefulRate = 8 << 10
	// minRateSample is the number of bytes over which the rate is measured, so that one quick entry does not count.
	minRateSample = firstBatchSize / 2
	// batchTime is how long a request for entries should take at most. It is well below the idle timeouts.
	batchTime = 2 * time.Second
)

// A rateMeter measures one download of a log.
type rateMeter struct {
	total  int       // verified bytes
	sample int       // those that are not in rate yet
	since  time.Time // when the sample began
	rate   float64   // of the last complete sample, in bytes per second
}

// add counts n verified bytes, and reports whether they complete a sample with a useful rate.
func (m *rateMeter) add(n int) bool {
	m.total += n
	m.sample += n
	if m.sample < minRateSample {
		return false
	}
	m.rate = float64(m.sample) / max(time.Since(m.since), time.Millisecond).Seconds()
	m.sample, m.since = 0, time.Now()
	return m.rate >= minUsefulRate
}

// batchSize returns how many bytes of entries to request next.
func (m *rateMeter) batchSize() int {
	inTime := int(min(m.rate*batchTime.Seconds(), reconcile.MaxPull))
	return max(firstBatchSize, min(m.total/batchDivisor, inTime))
}

// progressWatchers are the operations that wait for logs.
type progressWatchers struct {
	mu  sync.Mutex
	all []*progressWatcher
}

type progressWatcher struct {
	target     Target
	progressed func()
	furthest   map[ledger.AuthorID]uint64 // so that a download which starts over cannot keep it waiting for ever
}

// OnLogProgress calls progressed whenever a long log that t needs makes progress, until stop is called. progressed must
// not block.
func (syncer *Syncer) OnLogProgress(t Target, progressed func()) (stop func()) {
	ws, w := &syncer.watchers, &progressWatcher{t, progressed, map[ledger.AuthorID]uint64{}}
	ws.mu.Lock()
	defer ws.mu.Unlock()
	ws.all = append(ws.all, w)
	return func() {
		ws.mu.Lock()
		defer ws.mu.Unlock()
		ws.all = slices.DeleteFunc(ws.all, func(other *progressWatcher) bool { return other == w })
	}
}

// WithIdleTimeout returns a context that ends with cause once no log that t needs has made progress for timeout.
func (syncer *Syncer) WithIdleTimeout(
	ctx context.Context, t Target, timeout time.Duration, cause error,
) (context.Context, context.CancelFunc) {
	stall, ctx := transfers.NewStall(ctx, timeout, cause)
	stop := syncer.OnLogProgress(t, stall.Progressed)
	return ctx, func() {
		stop()
		stall.Stop()
		stall.Cancel(nil)
	}
}

// withFetchTimeout returns the context for a search for the logs that t needs.
func (syncer *Syncer) withFetchTimeout(ctx context.Context, t Target) (context.Context, context.CancelFunc) {
	return syncer.WithIdleTimeout(ctx, t, fetchLogTimeout, context.DeadlineExceeded)
}

// reportProgress notifies those who wait for author's log. done is the number of verified plus indexed entries.
func (syncer *Syncer) reportProgress(author ledger.AuthorID, done uint64) {
	if q := syncer.deps.Quotas.State; q.isRequested(author) {
		q.MarkRequested(author) // a download can outlast requestGrace
	}
	ws := &syncer.watchers
	ws.mu.Lock()
	defer ws.mu.Unlock()
	for _, w := range ws.all {
		if done > w.furthest[author] && syncer.needsLog(w.target, author) {
			w.furthest[author] = done
			w.progressed()
		}
	}
}

// needsLog reports whether author's log may hold the release of t.
func (syncer *Syncer) needsLog(t Target, author ledger.AuthorID) bool {
	if t.Author == "" {
		return syncer.deps.Quotas.State.isRequested(author)
	}
	if t.Author == author || t.Ref.Repo == "" {
		return t.Author == author
	}
	t, err := syncer.deps.Catalog.FollowMoves(t)
	return err == nil && slices.ContainsFunc(t.Moved, func(m api.Move) bool { return m.To == string(author) })
}

// AwaitIndexed waits while downloaded entries of author's log are indexed. Until then, their releases are found by tag,
// but not by digest or link.
func (syncer *Syncer) AwaitIndexed(ctx context.Context, author ledger.AuthorID) error {
	unlock, err := syncer.indexLock.Lock(ctx, string(author))
	if err == nil {
		unlock()
	}
	return err
}
