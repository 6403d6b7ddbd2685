package authorlog

import (
	"context"
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/quota"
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
	q.usageMu.Lock()
	defer q.usageMu.Unlock()
	if now, ok := q.State.inventory.Get(string(author)); ok { // Touch may have run meanwhile
		l.Used, l.Fetched = now.Used, now.Fetched
	} else if q.State.isRequested(author) {
		l.Used = q.deps.Clock.Now()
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
		q.State.oversized.Delete(last)
		q.deps.Validator.pruneRejectedHead(last)
		q.deps.Validator.pruneNewerHead(last)
		q.scheduleTrim()
	}
	return nil
}

// Touch records that this node used author's log, for deciding which logs to evict. fetched is true if one of the
// author's images was downloaded, which also raises the log's quota.
func (q *Quotas) Touch(author ledger.AuthorID, fetched bool) {
	if _, ok := q.State.inventory.Get(string(author)); !ok && author != q.deps.Me.ID { // it may not be indexed yet
		if _, err := q.UsageOf(context.Background(), author); err != nil {
			q.log.Warn("cannot measure a log", "author", author, "err", err)
		}
	}
	wasInUse := q.IsInUse(author)
	q.usageMu.Lock()
	q.State.inventory.Use(string(author), fetched)
	q.usageMu.Unlock()
	q.State.markDirty(author)
	if !wasInUse && q.IsInUse(author) { // its quota has grown, which a crash must not undo
		q.State.ClearRefusal(author)
		q.FlushUsage()
		wake(q.firstUses)
	}
}

// IsInUse reports whether this node has fetched an image of author.
func (q *Quotas) IsInUse(author ledger.AuthorID) bool {
	l, _ := q.State.inventory.Get(string(author))
	return l.Fetched
}

// FirstUses signals, to a single receiver, that IsInUse has become true for more authors.
func (q *Quotas) FirstUses() <-chan struct{} { return q.firstUses }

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
