package trustpolicy

import (
	"context"
	"sync"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const (
	// logRefreshTimeout limits the refresh of a signer's log. It is short because gossip normally delivers new entries
	// within moments.
	logRefreshTimeout = time.Second
	// firstSyncTimeout limits the first fetch of a signer's log.
	firstSyncTimeout = 3 * time.Second
	// logRefreshInterval is the minimum time between two refreshes of a signer's log.
	logRefreshInterval = 30 * time.Second
)

// logSyncs deduplicates fetches of signers' logs: one runs per author, and all callers share it.
type logSyncs struct {
	ctx  context.Context // parent context of all background downloads of signers' logs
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

// logSync is one fetch of an author's log.
type logSync struct {
	since time.Time
	done  chan struct{}
	found bool // the fetch succeeded; set before done is closed
}

// start calls fetch in the background to update author's log, unless a fetch began within logRefreshInterval. It
// returns the fetch that the caller should wait for. If the previous fetch failed, it returns that finished one, so
// that callers do not wait for a retry.
func (a *logSyncs) start(author ledger.AuthorID, now time.Time, fetch func(context.Context, ledger.AuthorID) bool) *logSync {
	a.mu.Lock()
	defer a.mu.Unlock()
	was := a.byAuthor[author]
	if (was != nil && now.Sub(was.since).Abs() < logRefreshInterval) || a.ctx.Err() != nil {
		return was
	}
	next := &logSync{since: now, done: make(chan struct{})}
	a.byAuthor[author] = next
	a.wg.Go(func() {
		defer close(next.done)
		next.found = fetch(a.ctx, author)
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

// Stop cancels the background log fetches and waits for them to end.
func (ap *Approver) Stop() {
	ap.syncs.stop()
	ap.syncs.wg.Wait()
}

// syncLogs refreshes the logs of the given people.
func (ap *Approver) syncLogs(ctx context.Context, all []people.Person) {
	for _, a := range ap.startSyncs(all) {
		select {
		case <-a.done:
		case <-ctx.Done():
		}
	}
}

// syncFromHolders asks the holders of image u for the logs of the given people, if it is released or shared.
func (ap *Approver) syncFromHolders(ctx context.Context, all []people.Person, u Use) {
	var keys [][]byte
	if u.Publisher != "" {
		keys = peers.LogKeys(u.Publisher)
	} else if u.Outside != "" {
		for _, d := range u.digests() {
			torrents, _ := ap.deps.Catalog.Shares.Torrents(u.Outside, d, maxTorrents) // on error, the rule refuses
			keys = append(keys, authorlog.InfohashKeys(torrents...)...)
		}
	}
	var authors []ledger.AuthorID
	for _, p := range all {
		authors = append(authors, p.Authors()...)
	}
	ctx, cancel := context.WithTimeout(ctx, 2*firstSyncTimeout) // to find holders, and then to download
	defer cancel()
	forEachParallel(authors, func(author ledger.AuthorID) { ap.deps.Syncer.FetchFromHolders(ctx, author, keys...) })
}

// withMissingLogs returns the names of those of the given people who have a log that is not stored.
func (ap *Approver) withMissingLogs(all []people.Person) map[string]bool {
	unread := map[string]bool{}
	for _, p := range all {
		for _, author := range p.Authors() {
			if _, err := ap.deps.Ledger.Head(author); err != nil {
				unread[p.Name] = true
			}
		}
	}
	return unread
}

// startSyncs starts the due log fetches for the given people, and returns the fetches to wait for.
func (ap *Approver) startSyncs(all []people.Person) (waits []*logSync) {
	for _, p := range all {
		for _, author := range p.Authors() {
			if !ap.deps.Net.IsOnline() || author == ap.deps.Me.ID {
				continue
			}
			if a := ap.syncs.start(author, ap.deps.Clock.Now(), ap.syncLog); a != nil {
				waits = append(waits, a)
			}
		}
	}
	return waits
}

// syncLog fetches or refreshes author's log, and reports whether it succeeded.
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

// PrefetchLogs starts fetching the logs of all trusted people, so that their signatures are available before a pull
// needs them.
func (ap *Approver) PrefetchLogs() {
	trust := ap.People()
	ap.deps.Catalog.SetTrustedAuthors(trust.Authors()) // exempts their logs from quotas
	ap.startSyncs(trust.People)
}
