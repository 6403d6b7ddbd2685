package authorlog

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

// The budget is checked when a log grows, but at most once per trimPause. It is also checked every trimInterval,
// because authors can become strangers.
const (
	trimPause    = time.Second
	trimInterval = time.Minute
)

// Run evicts the strangers' logs that exceed the budget, until ctx is done.
func (q *Quotas) Run(ctx context.Context) {
	if q.budget == 0 {
		return
	}
	for retry.Sleep(ctx, trimPause) {
		if err := q.trim(ctx); err != nil && ctx.Err() == nil {
			q.log.Warn("cannot remove the logs beyond the budget", "err", err)
		}
		select {
		case <-ctx.Done():
		case <-q.grown:
		case <-time.After(trimInterval):
		}
	}
}

func (q *Quotas) scheduleTrim() { wake(q.grown) }

func (q *Quotas) trim(ctx context.Context) error {
	return errors.Join(q.trimStaged(ctx), q.trimLogs(ctx))
}

// trimStaged drops the interrupted downloads of strangers' logs that exceed their share of the budget.
func (q *Quotas) trimStaged(ctx context.Context) error {
	staged, err := q.deps.Store.StagedLogs()
	if err != nil || len(staged) == 0 {
		return err
	}
	free, kept := q.budget.percent(stagedPercent), q.keptAuthors()
	for _, l := range staged {
		if kept[l.Author] || q.State.isRequested(l.Author) {
			continue
		}
		if disk := diskEstimate(1, l.Entries, l.Bytes); disk <= free {
			free -= disk
			continue
		}
		unlock, ok := q.LogLock.TryLock(string(l.Author))
		if !ok {
			continue // still downloading
		}
		err := q.deps.Ledger.Unstage(ctx, l.Author)
		unlock()
		if err != nil {
			return err
		}
	}
	return nil
}

func (q *Quotas) trimLogs(ctx context.Context) error {
	if q.Partial() {
		q.markPartial() // it may have become full since
	}
	if q.diskOfStrangers() <= q.budget.percent(evictPercent) {
		return nil
	}
	stored, err := q.strangers()
	if err != nil {
		return err
	}
	for _, l := range q.budget.victims(stored) {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		// Evicting thousands of logs takes minutes, in which any of them can become needed.
		if q.State.isRequested(l.author) || q.neededAuthors()[l.author] || q.deps.Validator.IsFrozen(l.author) {
			continue
		}
		if err := q.evict(ctx, l.author); err != nil {
			return fmt.Errorf("removing the log of %s: %w", l.author, err)
		}
	}
	return q.deps.Index.Compact(ctx)
}

// evict deletes author's log and the data derived from it, unless it is in use, or being synced or indexed. The log
// itself is deleted last, so that the next start can recover from a crash midway. Evidence against author stays.
func (q *Quotas) evict(ctx context.Context, author ledger.AuthorID) error {
	unlock, ok := q.LogLock.TryLock(string(author))
	if !ok {
		return nil
	}
	defer unlock()
	release, ok := q.deps.Catalog.TryLockLog(author)
	if !ok {
		return nil
	}
	defer release()
	if q.IsInUse(author) {
		return nil
	}
	q.markPartial()
	if err := q.remove(ctx, author); err != nil {
		return err
	}
	q.State.evicted.Add(1)
	q.log.Debug("log evicted to free space", "author", author)
	return nil
}

// Discard deletes a log that was fetched only to look for a claim, unless it is in use.
func (q *Quotas) Discard(ctx context.Context, author ledger.AuthorID) error {
	unlock, err := q.LogLock.Lock(ctx, string(author))
	if err != nil {
		return err
	}
	defer unlock()
	release, err := q.deps.Catalog.reindexLock.Lock(ctx, string(author))
	if err != nil {
		return err
	}
	defer release()
	if q.IsInUse(author) {
		return nil
	}
	return q.remove(ctx, author)
}

// remove deletes author's log and the data derived from it. The caller holds both of its locks.
func (q *Quotas) remove(ctx context.Context, author ledger.AuthorID) error {
	ctx = context.WithoutCancel(ctx)
	if err := q.deps.Index.Forget(author); err != nil {
		return err
	}
	if err := q.forgetLookupKeys(ctx, author); err != nil && !api.IsNotFound(err) {
		return err
	}
	if err := q.deps.Ledger.Evict(ctx, author); err != nil {
		return err
	}
	q.deps.Catalog.Heads.Remove(author)
	q.deps.Catalog.Claims().OnLogRemoved(author)
	q.State.inventory.Remove(string(author))
	q.deps.Validator.pruneRejectedHead(author)
	q.deps.Validator.InvalidateAuthor(author)
	return nil
}

// forgetLookupKeys removes the entries of author's log from the store's lookup tables.
func (q *Quotas) forgetLookupKeys(ctx context.Context, author ledger.AuthorID) error {
	head, err := q.deps.Ledger.Head(author)
	if err != nil {
		return err
	}
	for from := uint64(0); from < head.Size; {
		entries, err := q.deps.Catalog.readPage(ctx, author, from, head.Size)
		if err != nil {
			return err
		}
		if err := q.deps.Store.ForgetReleases(entries...); err != nil {
			return err
		}
		from += uint64(len(entries))
	}
	return nil
}
