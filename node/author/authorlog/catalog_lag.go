package authorlog

import (
	"context"
	"fmt"
	"sync"

	"github.com/dockchains/dockchain/internal/iolock"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

// unindexedRange names the entries [from, to) of an author's log that the search index lacks.
type unindexedRange struct {
	author   ledger.AuthorID
	from, to uint64
}

// indexPass is the state of a run that brings the index up to date with the ledger. Only one runs at a time.
type indexPass struct {
	runMu iolock.Lock // held while the index catches up, so that only one pass runs at a time

	mu   sync.Mutex
	logs []unindexedRange
	lag  api.LogLag
	stop context.CancelFunc // cancels the current run
}

// Lag returns the progress of indexing. It is zero if the index is up to date.
func (c *Catalog) Lag() api.LogLag {
	backlog := c.backlog.lag()
	c.pass.mu.Lock()
	defer c.pass.mu.Unlock()
	return api.LogLag{Done: c.pass.lag.Done + backlog.Done, Total: c.pass.lag.Total + backlog.Total}
}

// ComputeLag finds the ledger entries that the index lacks and returns their number. CatchUp then indexes them.
// Together they recover from a crash between the two writes, a damaged index or an index of another version.
func (c *Catalog) ComputeLag(ctx context.Context) (uint64, error) {
	applied := c.deps.Index.Applied()
	var logs []unindexedRange
	var lag api.LogLag
	var after ledger.AuthorID
	for {
		heads, err := c.deps.Ledger.Heads(after, 256)
		if err != nil {
			return 0, err
		}
		for _, h := range heads {
			after = h.Author
			stands, err := c.deps.Ledger.StandingSize(h.Author)
			if err != nil {
				return 0, err
			}
			if err := c.advertiseHead(h); err != nil {
				return 0, err
			}
			if applied[h.Author] > h.Size { // the index has outlived the database
				if err := c.deps.Index.Forget(h.Author); err != nil {
					return 0, err
				}
				delete(applied, h.Author)
			}
			if b := (unindexedRange{h.Author, applied[h.Author], stands}); b.from < b.to {
				logs = append(logs, b)
				lag.Total += b.to - b.from
			}
		}
		if len(heads) == 0 || ctx.Err() != nil {
			break
		}
	}
	c.pass.mu.Lock()
	defer c.pass.mu.Unlock()
	c.pass.logs, c.pass.lag = logs, lag
	return lag.Total, ctx.Err()
}

// CatchUp indexes the missing entries that ComputeLag found, and returns the number of entries read.
func (c *Catalog) CatchUp(ctx context.Context, report func(api.Progress)) (int, error) {
	c.pass.runMu.Lock()
	defer c.pass.runMu.Unlock()
	return c.catchUp(ctx, report)
}

// RebuildIndex empties the index and rebuilds it from the ledger. It returns the number of entries read.
func (c *Catalog) RebuildIndex(ctx context.Context, report func(api.Progress)) (int, error) {
	c.pass.mu.Lock()
	if c.pass.stop != nil {
		c.pass.stop() // the current run's work would be discarded
	}
	c.pass.mu.Unlock()
	c.pass.runMu.Lock()
	defer c.pass.runMu.Unlock()
	if err := c.deps.Index.Reset(); err != nil {
		return 0, fmt.Errorf("emptying the index: %w", err)
	}
	if _, err := c.ComputeLag(ctx); err != nil {
		return 0, err
	}
	return c.catchUp(ctx, report)
}

func (c *Catalog) catchUp(ctx context.Context, report func(api.Progress)) (int, error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	c.pass.mu.Lock()
	c.pass.stop = stop
	logs := c.pass.logs
	c.pass.mu.Unlock()
	g := indexBatch{catalog: c}
	defer g.unlockAll()
	for _, b := range logs {
		if err := g.add(ctx, b); err != nil {
			return g.read, fmt.Errorf("indexing author %s: %w", b.author, err)
		}
		if report != nil {
			report(api.Progress{Step: "index", Item: string(b.author), Done: int64(g.read)})
		}
	}
	if err := g.apply(); err != nil {
		return g.read, err
	}
	c.pass.mu.Lock()
	defer c.pass.mu.Unlock()
	c.pass.logs, c.pass.lag = nil, api.LogLag{}
	return g.read, nil
}

// TryLockLog prevents reindexing of author's log until unlock is called. ok is false if the log is being indexed.
func (c *Catalog) TryLockLog(author ledger.AuthorID) (unlock func(), ok bool) {
	return c.reindexLock.TryLock(string(author))
}

// indexBatch indexes the entries of several short logs together, which is much cheaper than log by log. It holds the
// reindex lock of every log that has entries in the batch.
type indexBatch struct {
	catalog *Catalog
	entries []*ledger.Entry
	unlocks []func()
	lag     uint64 // number of batched entries not yet counted in the indexing progress
	read    int
}

// maxIndexBatch is how many log entries are collected before they are written to the search index together.
const maxIndexBatch = 1000

func (g *indexBatch) add(ctx context.Context, b unindexedRange) error {
	unlock, err := g.catalog.reindexLock.Lock(ctx, string(b.author))
	if err != nil {
		return err
	}
	g.unlocks = append(g.unlocks, unlock)
	stands, err := g.catalog.deps.Ledger.StandingSize(b.author)
	if api.IsNotFound(err) {
		stands, err = 0, nil // the log was evicted in the meantime
	}
	if err != nil {
		return err
	}
	for from := b.from; from < min(b.to, stands); {
		entries, err := g.catalog.readPage(ctx, b.author, from, min(b.to, stands, from+maxIndexBatch))
		if err != nil {
			return err
		}
		from += uint64(len(entries))
		g.read += len(entries)
		g.lag += uint64(len(entries))
		if g.entries = append(g.entries, entries...); len(g.entries) < maxIndexBatch {
			continue
		}
		if err := g.flush(); err != nil {
			return err
		}
	}
	if len(g.entries) == 0 {
		g.unlockAll()
	}
	return nil
}

// flush indexes the batched entries without releasing the locks on their logs.
func (g *indexBatch) flush() error {
	if err := g.catalog.apply(g.entries, g.catalog.addToSearch); err != nil {
		return err
	}
	g.catalog.pass.mu.Lock()
	g.catalog.pass.lag.Done += g.lag
	g.catalog.pass.mu.Unlock()
	g.entries, g.lag = nil, 0
	return nil
}

func (g *indexBatch) apply() error {
	defer g.unlockAll()
	return g.flush()
}

func (g *indexBatch) unlockAll() {
	for _, unlock := range g.unlocks {
		unlock()
	}
	g.unlocks = nil
}
