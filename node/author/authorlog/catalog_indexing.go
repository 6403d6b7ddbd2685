package authorlog

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dockchains/dockchain/ledger"
)

// IndexLog indexes the entries [from, to) of author's log, and returns how many it indexed.
func (c *Catalog) IndexLog(ctx context.Context, author ledger.AuthorID, from, to uint64) (int, error) {
	return c.indexPages(ctx, unindexedRange{author, from, to}, c.addToSearch, func(uint64) {})
}

// indexPages applies the entries of r page by page, and returns how many it applied. It passes each page to search,
// which updates the search index. It calls between with the index of the next entry after each page but the last.
func (c *Catalog) indexPages(
	ctx context.Context, r unindexedRange, search func([]*ledger.Entry) error, between func(next uint64),
) (int, error) {
	author, from, to, n := r.author, r.from, r.to, 0
	for from < to {
		entries, err := c.readPage(ctx, author, from, min(to, from+maxIndexBatch))
		if err != nil {
			return n, err
		}
		if err := c.apply(entries, search); err != nil {
			return n, err
		}
		from += uint64(len(entries))
		n += len(entries)
		if from < to {
			between(from)
		}
	}
	return n, nil
}

// readPage returns the first of the entries [from, to) of author's log: up to about 1 MiB of them, and at least one.
func (c *Catalog) readPage(ctx context.Context, author ledger.AuthorID, from, to uint64) ([]*ledger.Entry, error) {
	leaves, err := c.deps.Ledger.Range(ctx, author, from, to, 1<<20)
	if err != nil {
		return nil, err
	}
	if len(leaves) == 0 {
		return nil, fmt.Errorf("entries %d to %d are missing from the store", from, to)
	}
	entries := make([]*ledger.Entry, len(leaves))
	for i, leaf := range leaves {
		if entries[i], err = ledger.DecodeEntry(author, from+uint64(i), leaf); err != nil {
			return nil, err
		}
	}
	return entries, nil
}

// apply indexes verified entries and notifies subscribers. It updates the store's lookup tables before the search
// index, because crash recovery resumes from the index's position.
func (c *Catalog) apply(entries []*ledger.Entry, search func([]*ledger.Entry) error) error {
	if err := errors.Join(c.deps.Store.NoteReleases(entries...), c.deps.Store.NoteAbout(entries...)); err != nil {
		return err
	}
	c.Claims().OnEntries(entries)
	c.Members().OnEntries(entries)
	if err := c.applyWithdrawals(entries); err != nil {
		return err
	}
	if err := search(entries); err != nil {
		return err
	}
	var errs []error
	for _, notify := range c.subscribers {
		errs = append(errs, notify(entries))
	}
	if also := c.lateSubscribers.Load(); also != nil {
		for _, notify := range *also {
			notify(entries)
		}
	}
	return errors.Join(errs...)
}

// addToSearch adds entries to the search index at once.
func (c *Catalog) addToSearch(entries []*ledger.Entry) error {
	c.backlog.extend(entries)
	return c.indexDescribed(c.blankReplaced(entries))
}

// blankReplaced returns entries with only the positions of those releases whose tags have moved on. The search index
// keeps the latest release of a tag, so it need not judge the others.
func (c *Catalog) blankReplaced(entries []*ledger.Entry) []*ledger.Entry {
	type name struct {
		author    ledger.AuthorID
		repo, tag string
	}
	latest := map[name]uint64{}
	entries = slices.Clone(entries)
	for i, e := range entries {
		if e.Release == nil {
			continue
		}
		n := name{e.Author, e.Release.Repo, e.Release.Tag}
		if _, ok := latest[n]; !ok {
			latest[n], _ = c.deps.Ledger.Tagged(n.author, n.repo, n.tag) // the search index reports errors
		}
		if latest[n] > e.Index {
			entries[i] = &ledger.Entry{Author: e.Author, Index: e.Index}
		}
	}
	return entries
}

// ResetRewrittenLogs removes from the search index all logs that were frozen for their author's misbehavior, or whose
// history was replaced, so that they are indexed again. This is needed because the node may have stopped before it
// updated the index.
func (c *Catalog) ResetRewrittenLogs() error {
	authors, err := c.deps.Store.Refolded()
	if err != nil {
		return err
	}
	for _, author := range authors {
		if err := c.deps.Index.Forget(author); err != nil {
			return err
		}
	}
	return nil
}

// Reindex indexes author's log from scratch. Call it when the set of valid entries has changed.
func (c *Catalog) Reindex(ctx context.Context, author ledger.AuthorID) error {
	unlock, err := c.reindexLock.Lock(ctx, string(author))
	if err != nil {
		return err
	}
	defer unlock()
	stands, err := c.deps.Ledger.StandingSize(author)
	if err != nil {
		return err
	}
	if err := c.deps.Index.Forget(author); err != nil {
		return err
	}
	_, err = c.IndexLog(context.WithoutCancel(ctx), author, 0, stands)
	c.deps.Validator.Invalidate()
	return err
}
