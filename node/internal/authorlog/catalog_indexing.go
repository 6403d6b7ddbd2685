package authorlog

import (
	"context"
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/ledger"
)

// IndexLog applies the entries [from, to) of one log, in pages.
func (c *Catalog) IndexLog(ctx context.Context, author ledger.AuthorID, from, to uint64) (int, error) {
	n := 0
	for from < to {
		entries, err := c.readPage(ctx, author, from, min(to, from+256))
		if err != nil {
			return n, err
		}
		if err := c.apply(entries); err != nil {
			return n, err
		}
		from += uint64(len(entries))
		n += len(entries)
	}
	return n, nil
}

// readPage reads some of the entries [from, to) of a log, at least one.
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

// apply folds verified entries into the catalogue. The store's notes come first:
// what the index has applied is asked of it after a crash.
func (c *Catalog) apply(entries []*ledger.Entry) error {
	if err := errors.Join(c.deps.Store.NoteReleases(entries...), c.deps.Store.NoteAbout(entries...)); err != nil {
		return err
	}
	c.Claims().OnEntries(entries)
	c.Members().OnEntries(entries)
	if err := c.applyWithdrawals(entries); err != nil {
		return err
	}
	if err := c.deps.Index.Apply(c.deps.Ledger, entries...); err != nil {
		return err
	}
	var errs []error
	for _, hear := range c.subscribers {
		errs = append(errs, hear(entries))
	}
	if also := c.lateSubscribers.Load(); also != nil {
		for _, hear := range *also {
			hear(entries)
		}
	}
	return errors.Join(errs...)
}

// ResetRewrittenLogs has the logs folded anew that did not only grow: the index may
// not have heard of it before the node stopped.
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

// Reindex folds a log anew of which other entries stand than before.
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
