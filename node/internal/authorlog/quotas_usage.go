package authorlog

import (
	"context"
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/store"
)

// UsageOf returns the stored entries and bytes of author's log. It measures the log on first use and incrementally
// after that.
func (q *Quotas) UsageOf(ctx context.Context, author ledger.AuthorID) (quota.Room, error) {
	head, err := q.deps.Ledger.Head(author)
	if errors.Is(err, ledger.ErrUnknownAuthor) {
		return quota.Room{}, nil
	}
	if err != nil {
		return quota.Room{}, err
	}
	l, err := q.measure(ctx, author, head.Size)
	return quota.Room{Entries: l.Entries, Bytes: l.Bytes}, err
}

// measure updates the recorded usage of author's log to cover its first size entries.
func (q *Quotas) measure(ctx context.Context, author ledger.AuthorID, size uint64) (quota.Log, error) {
	l, known := q.State.inventory.Get(string(author))
	if !known || l.Entries > int64(size) {
		l = quota.Log{Since: q.deps.Clock.Now(), Used: l.Used, Fetched: l.Fetched}
	}
	if known && l.Entries == int64(size) {
		return l, nil
	}
	if err := q.countEntries(ctx, author, &l, size); err != nil {
		return l, err
	}
	q.State.inventory.Set(string(author), l)
	q.State.markDirty(author)
	return l, nil
}

// countEntries advances the entry and byte counts in l until they cover the first size entries of author's log.
func (q *Quotas) countEntries(ctx context.Context, author ledger.AuthorID, l *quota.Log, size uint64) error {
	for l.Entries < int64(size) {
		leaves, err := q.deps.Ledger.Range(ctx, author, uint64(l.Entries), size, 1<<20)
		if err != nil {
			return err
		}
		if l.Entries == 0 {
			e, err := ledger.DecodeEntry(author, 0, leaves[0])
			if err != nil {
				return err
			}
			l.WorkBits = e.Inception.Work.Bits
		}
		l.Entries += int64(len(leaves))
		l.Bytes += int64(SizeOf(leaves))
	}
	return nil
}

// SizeOf returns the total size of the encoded log entries, in bytes.
func SizeOf(leaves [][]byte) (n int) {
	for _, leaf := range leaves {
		n += len(leaf)
	}
	return n
}

// markDirty marks the usage of author's log for the next FlushUsage.
func (l *QuotaState) markDirty(author ledger.AuthorID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.dirty[author] = true
}

// MeasureAll loads the saved usage of all other authors' logs, and counts any entries that a crash left unrecorded.
func (q *Quotas) MeasureAll(ctx context.Context) error {
	known, err := q.deps.Store.LoadUsage()
	if err != nil {
		return err
	}
	var after ledger.AuthorID
	for {
		heads, err := q.deps.Ledger.Heads(after, 256)
		if err != nil || len(heads) == 0 {
			return err
		}
		for _, h := range heads {
			after = h.Author
			if h.Author == q.deps.Me.ID {
				continue
			}
			if u, ok := known[h.Author]; ok {
				q.State.inventory.Set(string(h.Author), quota.Log{
					Entries: u.Entries, Bytes: u.Bytes, WorkBits: u.WorkBits, Since: u.Since, Used: u.Used, Fetched: u.Fetched,
				})
			}
			if _, err := q.measure(ctx, h.Author, h.Size); err != nil {
				return fmt.Errorf("measuring the log of %s: %w", h.Author, err)
			}
		}
	}
}

// OnStored updates the usage of the logs that entries were added to, and clears their cached refusals.
func (q *Quotas) OnStored(entries []*ledger.Entry) error {
	var last ledger.AuthorID
	for _, e := range entries {
		if e.Author == last || e.Author == q.deps.Me.ID {
			continue
		}
		last = e.Author
		if _, err := q.UsageOf(context.Background(), last); err != nil {
			return err
		}
		q.State.ClearRefusal(last)
		q.deps.Validator.pruneRejectedHead(last)
	}
	return nil
}

// Touch records that this node used author's log, for deciding which logs to evict. fetched is true if one of the
// author's images was downloaded, which also raises the log's quota.
func (q *Quotas) Touch(author ledger.AuthorID, fetched bool) {
	wasInUse := q.isInUse(author)
	q.State.inventory.Use(string(author), fetched)
	q.State.markDirty(author)
	if !wasInUse && q.isInUse(author) { // its quota has grown, which a crash must not undo
		q.State.ClearRefusal(author)
		q.FlushUsage()
	}
}

// isInUse reports whether this node has fetched an image of author.
func (q *Quotas) isInUse(author ledger.AuthorID) bool {
	l, _ := q.State.inventory.Get(string(author))
	return l.Fetched
}

// FlushUsage saves the usage records that changed since the last flush.
func (q *Quotas) FlushUsage() {
	q.State.mu.Lock()
	changed := q.State.dirty
	q.State.dirty = map[ledger.AuthorID]bool{}
	q.State.mu.Unlock()
	all := map[ledger.AuthorID]store.Usage{}
	for author := range changed {
		if l, ok := q.State.inventory.Get(string(author)); ok {
			all[author] = store.Usage{Entries: l.Entries, Bytes: l.Bytes, WorkBits: l.WorkBits, Since: l.Since.UTC(), Used: l.Used.UTC(), Fetched: l.Fetched}
		}
	}
	if err := q.deps.Store.SaveUsage(all); err != nil {
		q.log.Warn("cannot save the usage", "err", err)
	}
}

// reclaim makes room for author a's log to grow by cost. If that would exceed the storage limit for all logs together,
// it evicts other authors' logs, or returns a quota error if it cannot.
func (q *Quotas) reclaim(ctx context.Context, a quota.Author, cost quota.Cost) error {
	giveUp, d := q.State.inventory.Admit(a, q.State.isAwaited(ledger.AuthorID(a.ID)), cost, q.authorPriority,
		func(author string) bool { return q.deps.Validator.IsFrozen(ledger.AuthorID(author)) })
	if !d.OK {
		q.State.Refuse(d)
		return QuotaRefusal(d)
	}
	for _, author := range giveUp {
		if err := q.evict(ctx, ledger.AuthorID(author)); err != nil {
			return fmt.Errorf("removing the log of %s: %w", author, err)
		}
	}
	return nil
}

// authorPriority returns the facts that protect an author's log from eviction: whether the user trusts the author, how
// many trusted authors vouch for them, and whether a local operation is waiting for the log. Storing one of the
// author's images does not count, because anyone can republish someone else's image.
func (q *Quotas) authorPriority(author string) quota.Regard {
	id := ledger.AuthorID(author)
	r := quota.Regard{Asked: q.State.isAwaited(id)}
	trusted, err := q.deps.Catalog.Trusts(id)
	r.Kept = err != nil || trusted
	if r.Vouches, err = q.VouchesFor(id); err != nil {
		r.Kept = true
	}
	return r
}

// evict deletes author's log and the data derived from it, unless the log is being synced or indexed. The log itself
// is deleted last, so that the next start can recover from a crash midway.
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
	ctx = context.WithoutCancel(ctx)
	if err := q.deps.Index.Forget(author); err != nil {
		return err
	}
	if err := q.deps.Ledger.EntriesOf(ctx, author, 0, func(e *ledger.Entry) error {
		return q.deps.Store.ForgetReleases(e)
	}); err != nil && !errdefs.IsNotFound(err) {
		return err
	}
	if err := q.deps.Ledger.Forget(ctx, author); err != nil {
		return err
	}
	q.deps.Catalog.Heads.Remove(author)
	q.deps.Catalog.Claims().OnLogRemoved(author)
	q.State.inventory.Remove(string(author))
	q.deps.Validator.pruneRejectedHead(author)
	q.State.evicted.Add(1)
	q.log.Debug("log evicted to free space", "author", author)
	return nil
}
