package authorlog

import (
	"context"
	"fmt"
	"math"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/quota"
)

// typicalEntrySize is the size of a release, in bytes.
const typicalEntrySize = 1500

// Screen decides from a log's first entry and signed head, both in p, whether this node has space for the log. It is
// for logs that are not stored. A refusal is cached.
func (q *Quotas) Screen(ctx context.Context, p *ledger.Proved) error {
	_, head, err := p.Verify()
	if err != nil {
		return err
	}
	a, err := q.quotaOf(ctx, p.Author(), p.Inception)
	if err != nil || a.Exempt {
		return err
	}
	cost := quota.Cost{Entries: int64(head.Size)}
	if cost.Entries > q.State.Allowance(a).Entries {
		err = q.State.refusal(a, q.State.Keep(a, cost))
	} else {
		cost.Bytes = cost.Entries * int64(min(len(p.Entry), typicalEntrySize))
		_, err = q.findSpace(a, cost)
	}
	q.State.recordRefusal(p.Author(), err, screenedRefusalTTL)
	return err
}

// findSpace checks the budget and the total limit for a's log to grow by cost. It returns the authors whose logs must
// be evicted first.
func (q *Quotas) findSpace(a quota.Author, cost quota.Cost) (evict []string, err error) {
	author := ledger.AuthorID(a.ID)
	if a.Exempt {
		return nil, nil
	}
	needed := q.neededAuthors()
	kept := needed[author] || q.IsInUse(author)
	asked := kept || q.State.isRequested(author)
	d := quota.Decision{OK: true}
	if !asked && a.Held.Entries == 0 {
		if d, err = q.checkBudget(a, cost); err != nil {
			return nil, err
		}
	}
	if d.OK {
		evict, d = q.State.inventory.Admit(a, asked, cost,
			func(other string) quota.Regard { return q.regard(ledger.AuthorID(other), needed) },
			func(other string) bool { return q.deps.Validator.IsFrozen(ledger.AuthorID(other)) })
	}
	if d.OK || (kept && a.Held.Entries > 0) { // a full node must not miss a revocation
		return evict, nil
	}
	q.State.Refuse(d)
	q.markPartial()
	return nil, QuotaRefusal(d)
}

// regard returns the facts that protect author's log from eviction. Storing one of the author's images does not count,
// because anyone can republish someone else's image.
func (q *Quotas) regard(author ledger.AuthorID, needed map[ledger.AuthorID]bool) quota.Regard {
	vouches, err := q.VouchesFor(author)
	return quota.Regard{Kept: needed[author] || err != nil, Asked: q.State.isRequested(author), Vouches: vouches}
}

// checkBudget decides whether a stranger's new log fits into the budget.
func (q *Quotas) checkBudget(a quota.Author, cost quota.Cost) (quota.Decision, error) {
	if q.budget == 0 {
		return quota.Decision{OK: true}, nil
	}
	disk := diskEstimate(1, cost.Entries, cost.Bytes) + q.indexExcess()
	if q.diskOfAllLogs()+disk <= q.budget.percent(fillPercent) {
		return quota.Decision{OK: true}, nil
	}
	stored, err := q.strangers()
	if err != nil {
		return quota.Decision{}, err
	}
	candidate := strangerLog{
		disk:     disk,
		interest: q.interestIn(ledger.AuthorID(a.ID), quota.Log{}),
		vouches:  a.Vouches,
		workBits: a.WorkBits,
	}
	if q.budget.admits(candidate, stored) {
		return quota.Decision{OK: true}, nil
	}
	reason := fmt.Sprintf("the log does not fit into the %s for strangers' logs", units.Bytes(int64(q.budget)))
	return quota.Decision{Rule: quota.TotalBytes, Reason: reason}, nil
}

func (q *Quotas) diskOfAllLogs() int64 {
	t := q.State.inventory.Totals()
	return diskEstimate(t.Authors, t.Entries, t.Bytes)
}

// indexExcess returns the strangers' share of the bytes by which the index's files exceed their estimate. Texts full of
// rare words cause that. The excess keeps new logs out, but evicts none, because merges inflate it for a while.
func (q *Quotas) indexExcess() int64 {
	const emptyIndex = 1 << 20
	size, err := q.deps.Index.DiskUsage()
	if err != nil {
		q.log.Debug("cannot measure the index", "err", err)
		return 0
	}
	own, _ := q.deps.Catalog.headOf(q.deps.Me.ID)
	entries := q.State.inventory.Totals().Entries + int64(own.Size)
	excess := size - emptyIndex - entries*indexPerEntry
	if excess <= 0 {
		return 0
	}
	all := q.diskOfAllLogs() + diskEstimate(1, int64(own.Size), 0)
	return int64(float64(excess) * float64(q.diskOfStrangers()) / float64(all))
}

// diskOfStrangers returns the estimated disk usage of strangers' logs.
func (q *Quotas) diskOfStrangers() (disk int64) {
	needed := q.neededAuthors()
	for author, l := range q.State.inventory.All() {
		if !l.Fetched && !needed[ledger.AuthorID(author)] {
			disk += diskEstimate(1, l.Entries, l.Bytes)
		}
	}
	return disk
}

// strangers returns the logs that count against the budget.
func (q *Quotas) strangers() ([]strangerLog, error) {
	faulty, err := q.deps.Store.Frozen("", math.MaxInt)
	if err != nil {
		return nil, err
	}
	frozen, needed := authorSet(faulty), q.neededAuthors()
	var logs []strangerLog
	for id, l := range q.State.inventory.All() {
		author := ledger.AuthorID(id)
		if l.Fetched || needed[author] {
			continue
		}
		vouches, err := q.VouchesFor(author)
		if err != nil {
			return nil, err
		}
		l.Frozen = frozen[author]
		logs = append(logs, strangerLog{
			author:   author,
			disk:     diskEstimate(1, l.Entries, l.Bytes),
			interest: q.interestIn(author, l),
			vouches:  vouches,
			workBits: l.WorkBits,
			used:     l.Used,
		})
	}
	return logs, nil
}
