package authorlog

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

// Adding a long log to the search index takes about as long as downloading and verifying it. A user who waits for an
// image of that log needs only the store's lookup tables. So the log's releases go into a backlog, which is added to
// the search index in the background. The index's position in the log stays before the backlog, so that a restart
// finds the same entries missing.

// defaultBacklogThreshold is the number of downloaded entries above which their releases go into the backlog.
const defaultBacklogThreshold = 2000

// searchBacklog lists the entries that are in the lookup tables, but not in the search index yet.
type searchBacklog struct {
	threshold atomic.Uint64
	added     chan struct{} // signalled when a range was added
	worker    chan struct{} // holds a value while somebody empties the backlog

	mu     sync.Mutex
	ranges []unindexedRange // at most one for each author
	done   uint64           // entries indexed since the backlog was last empty
}

func newSearchBacklog() *searchBacklog {
	b := &searchBacklog{added: make(chan struct{}, 1), worker: make(chan struct{}, 1)}
	b.threshold.Store(defaultBacklogThreshold)
	return b
}

// SetBacklogThreshold sets the number of downloaded entries above which a fetch does not wait for the search index.
func (c *Catalog) SetBacklogThreshold(entries uint64) { c.backlog.threshold.Store(entries) }

// find returns the position of author's range, or -1. The caller holds b.mu.
func (b *searchBacklog) find(author ledger.AuthorID) int {
	return slices.IndexFunc(b.ranges, func(r unindexedRange) bool { return r.author == author })
}

// add puts r into the backlog.
func (b *searchBacklog) add(r unindexedRange) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if i := b.find(r.author); i >= 0 {
		b.ranges[i].from, b.ranges[i].to = min(b.ranges[i].from, r.from), max(b.ranges[i].to, r.to)
	} else {
		b.ranges = append(b.ranges, r)
	}
	select {
	case b.added <- struct{}{}:
	default:
	}
}

// extend lengthens the ranges that entries follow. The index's position in a log advances only over consecutive
// entries, so those that arrive meanwhile must be indexed once more after the backlog.
func (b *searchBacklog) extend(entries []*ledger.Entry) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, e := range entries {
		if i := b.find(e.Author); i >= 0 {
			b.ranges[i].to = max(b.ranges[i].to, e.Index+1)
		}
	}
}

// first returns the range to work on. ok is false if the backlog is empty.
func (b *searchBacklog) first() (r unindexedRange, ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.ranges) == 0 {
		return r, false
	}
	return b.ranges[0], true
}

// remove takes the entries of r, which began the first range, out of the backlog.
func (b *searchBacklog) remove(r unindexedRange) {
	b.mu.Lock()
	defer b.mu.Unlock()
	first := &b.ranges[0]
	if first.from != r.from { // the log was downloaded again meanwhile
		return
	}
	first.from = r.to
	b.done += r.to - r.from
	if first.from >= first.to {
		b.ranges = b.ranges[1:]
	}
	if len(b.ranges) == 0 {
		b.done = 0
	}
}

func (b *searchBacklog) lag() api.LogLag {
	b.mu.Lock()
	defer b.mu.Unlock()
	lag := api.LogLag{Done: b.done, Total: b.done}
	for _, r := range b.ranges {
		lag.Total += r.to - r.from
	}
	return lag
}

// indexAheadOfSearch is indexPages for a log that the user waits for. If r is long, its releases go into the backlog.
// That applies only to a log that is new here. Otherwise searches would show tags that r has moved or revoked.
func (c *Catalog) indexAheadOfSearch(ctx context.Context, r unindexedRange, between func(next uint64)) (int, error) {
	if r.from > 1 || r.to-r.from <= c.backlog.threshold.Load() {
		return c.indexPages(ctx, r, c.addToSearch, between)
	}
	// Shares are indexed at once, because the names of shared images are resolved through the search index.
	addShares := func(entries []*ledger.Entry) error {
		c.Descriptions.Note(entries)
		shares := slices.DeleteFunc(slices.Clone(entries), func(e *ledger.Entry) bool { return e.Share == nil })
		return c.deps.Index.Apply(describedLedger{c.deps.Ledger, c.Descriptions}, shares...)
	}
	n, err := c.indexPages(ctx, r, addShares, between)
	if n > 0 {
		c.backlog.add(unindexedRange{r.author, r.from, r.from + uint64(n)})
	}
	return n, err
}

// IndexBacklog adds the backlog to the search index, until ctx ends.
func (c *Catalog) IndexBacklog(ctx context.Context) {
	for awaitSignal(ctx, c.backlog.added) {
		_ = c.emptyBacklog(ctx) // it fails only if ctx ends
	}
}

// CompleteIndex returns once the search index has the backlog, and what it lacked at the node's start. Call it before you
// decide anything by that index.
func (c *Catalog) CompleteIndex(ctx context.Context) error {
	if c.Lag().Total == 0 {
		return nil
	}
	if _, err := c.CatchUp(ctx, nil); err != nil {
		return err
	}
	return c.emptyBacklog(ctx)
}

func (c *Catalog) emptyBacklog(ctx context.Context) error {
	select {
	case c.backlog.worker <- struct{}{}:
		defer func() { <-c.backlog.worker }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	for r, ok := c.backlog.first(); ok; r, ok = c.backlog.first() {
		next, err := c.indexBacklogPage(ctx, r)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err != nil {
			c.log.Error("the search index is incomplete until the next start or dockchain index rebuild", "err", err)
			next = r.to
		}
		c.backlog.remove(unindexedRange{r.author, r.from, next})
	}
	return nil
}

// indexBacklogPage adds the first entries of r to the search index, and returns the index of the next entry. It skips
// all of r if the log was evicted or frozen before it.
func (c *Catalog) indexBacklogPage(ctx context.Context, r unindexedRange) (next uint64, _ error) {
	unlock, err := c.reindexLock.Lock(ctx, string(r.author))
	if err != nil {
		return 0, err
	}
	defer unlock()
	stands, err := c.deps.Ledger.StandingSize(r.author)
	if err != nil && !api.IsNotFound(err) {
		return 0, err
	}
	if stands <= r.from {
		return r.to, nil
	}
	entries, err := c.readPage(ctx, r.author, r.from, min(r.to, stands, r.from+maxIndexBatch))
	if err != nil {
		return 0, err
	}
	return r.from + uint64(len(entries)), c.indexDescribed(c.blankReplaced(entries))
}
