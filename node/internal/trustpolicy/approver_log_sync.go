package trustpolicy

import (
	"context"
	"sync"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/people"
)

const (
	// logRefreshTimeout bounds the asking for what people said of late. Gossip brings that
	// within moments, so whoever refuses an image need not wait long for it.
	logRefreshTimeout = time.Second
	// firstSyncTimeout bounds it for somebody of whom nothing was read yet.
	firstSyncTimeout = 3 * time.Second
	// logRefreshInterval is how long nobody asks again.
	logRefreshInterval = 30 * time.Second
)

// logSyncs are the askings of others for what people said: one at a time for each author,
// for all who wait for it.
type logSyncs struct {
	ctx  context.Context // of all of them
	stop context.CancelFunc
	wg   sync.WaitGroup

	mu       sync.Mutex
	byAuthor map[ledger.AuthorID]*logSync
}

func newLogSyncs() *logSyncs {
	a := &logSyncs{byAuthor: map[ledger.AuthorID]*logSync{}}
	a.ctx, a.stop = context.WithCancel(context.Background())
	return a
}

// logSync is one of them.
type logSync struct {
	since time.Time
	done  chan struct{}
	found bool // set before done: the log is here
}

// start gives the asking to wait for, and begins another when it is time. Who found nobody
// the last time does not keep people waiting the next time.
func (a *logSyncs) start(author ledger.AuthorID, now time.Time, bring func(context.Context, ledger.AuthorID) bool) *logSync {
	a.mu.Lock()
	defer a.mu.Unlock()
	was := a.byAuthor[author]
	if was != nil && now.Sub(was.since).Abs() < logRefreshInterval || a.ctx.Err() != nil {
		return was
	}
	next := &logSync{since: now, done: make(chan struct{})}
	a.byAuthor[author] = next
	a.wg.Go(func() {
		defer close(next.done)
		next.found = bring(a.ctx, author)
	})
	if was != nil && was.isDone() && !was.found {
		return was
	}
	return next
}

func (a *logSync) isDone() bool {
	select {
	case <-a.done:
		return true
	default:
		return false
	}
}

// Stop ends what others are asked.
func (ap *Approver) Stop() {
	ap.syncs.stop()
	ap.syncs.wg.Wait()
}

// syncLogs asks others for what people said that is not here yet, and tells by name of whom
// nothing was ever read.
func (ap *Approver) syncLogs(ctx context.Context, all []people.Person) (unread map[string]bool) {
	for _, a := range ap.startSyncs(all) {
		select {
		case <-a.done:
		case <-ctx.Done():
		}
	}
	unread = map[string]bool{}
	for _, p := range all {
		for _, author := range p.Authors() {
			if _, err := ap.deps.Ledger.Head(author); err != nil {
				unread[p.Name] = true
			}
		}
	}
	return unread
}

// startSyncs begins to ask where it is time, and gives what to wait for.
func (ap *Approver) startSyncs(all []people.Person) (waits []*logSync) {
	for _, p := range all {
		for _, author := range p.Authors() {
			if ap.deps.Net == nil || author == ap.deps.Me.ID {
				continue
			}
			if a := ap.syncs.start(author, ap.deps.Clock.Now(), ap.syncLog); a != nil {
				waits = append(waits, a)
			}
		}
	}
	return waits
}

// syncLog reads an author's log, or what is new of it, and tells whether it is here.
func (ap *Approver) syncLog(ctx context.Context, author ledger.AuthorID) bool {
	if _, err := ap.deps.Ledger.Head(author); err != nil {
		ctx, cancel := context.WithTimeout(ctx, firstSyncTimeout)
		defer cancel()
		return ap.deps.Syncer.FetchLog(ctx, author)
	}
	ctx, cancel := context.WithTimeout(ctx, logRefreshTimeout)
	defer cancel()
	_, err := ap.deps.Syncer.Refresh(ctx, author)
	if err != nil {
		ap.log.Debug("log not refreshed", "author", author, "err", err)
	}
	return err == nil
}

// PrefetchLogs begins to read the logs of people who were just named, so that their signatures are
// here when they are asked for.
func (ap *Approver) PrefetchLogs() {
	trust := ap.People()
	ap.deps.Catalog.SetTrustedAuthors(trust.Authors()) // no limit keeps out what they say
	ap.startSyncs(trust.People)
}
