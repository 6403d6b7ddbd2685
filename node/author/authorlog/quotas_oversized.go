package authorlog

import (
	"context"
	"maps"
	"math"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/quota"
)

// A log is oversized if it has outgrown its author's quota. This node then has an old part of it, or nothing.

const maxOversized = 4096

// refusal is QuotaRefusal for a decision about a's log. It also records whether the log is oversized.
func (l *QuotaState) refusal(a quota.Author, d quota.Decision) error {
	if d.Rule == quota.RoomEntries || d.Rule == quota.RoomBytes {
		l.oversized.Set(ledger.AuthorID(a.ID), time.Now())
	}
	return QuotaRefusal(d)
}

// Oversized returns the authors of oversized logs, each with the time at which entries were last refused, if any were.
// It includes the other strangers whose stored logs are known to be behind.
func (q *Quotas) Oversized() map[ledger.AuthorID]time.Time {
	if q.deps.Catalog.IsPrivate() {
		return nil
	}
	all, v := maps.Collect(q.State.oversized.All()), q.deps.Validator
	isStranger := func(author ledger.AuthorID) bool {
		l, isStored := q.State.inventory.Get(string(author))
		return isStored && !l.Fetched && !q.deps.Catalog.IsNamed(author)
	}
	for key := range v.rejected.unsaved.Range {
		if author := key.(ledger.AuthorID); all[author].IsZero() && isStranger(author) {
			all[author] = time.Time{}
		}
	}
	for author := range v.newer.byAuthor.All() {
		if _, ok := all[author]; !ok && isStranger(author) && v.behindReason(author) != "" {
			all[author] = time.Time{}
		}
	}
	return all
}

// LacksEntries reports whether this node has left out logs, or the newer parts of oversized ones.
func (q *Quotas) LacksEntries() bool { return q.Partial() || len(q.Oversized()) > 0 }

// FreeBytes returns what the stored logs leave of the total limit.
func (q *Quotas) FreeBytes() int64 {
	return q.State.Config().Total.Bytes - q.State.inventory.Totals().Bytes
}

// MaxEntries returns how many entries of p's author this node would store if it had space. That is 0 without proof of
// work, a vouch or the user's trust.
func (q *Quotas) MaxEntries(ctx context.Context, p *ledger.Proved) uint64 {
	switch a, err := q.quotaOf(ctx, p.Author(), p.Inception); {
	case err != nil:
		return 0
	case a.Exempt:
		return math.MaxUint64
	default:
		return uint64(q.State.Allowance(a).Entries)
	}
}
