package authorlog

import (
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/internal/kv"
)

// partialKey is in store.Storage once a full node has left a log out. Its value names the limits at that time. With other
// limits, the node tries again to keep all logs.
const partialKey = "log-budget/partial"

// Partial reports whether this node has left logs out for lack of space.
func (q *Quotas) Partial() bool { return q.partial.Load() }

// isFull reports whether this node should stop looking for new logs. One huge log can make an empty node partial, so
// half of the space must be in use too.
func (q *Quotas) isFull() bool {
	if !q.Partial() {
		return false
	}
	used, limit := q.State.inventory.Totals(), q.State.Config().Total
	return used.Authors >= limit.Authors/2 || used.Bytes >= limit.Bytes/2 ||
		(q.budget > 0 && q.diskOfStrangers()+q.indexExcess() >= q.budget.percent(fillPercent)/2)
}

func (q *Quotas) spaceLimits() string {
	total := q.State.Config().Total
	return fmt.Sprintf("%d %d:%d", q.budget, total.Authors, total.Bytes)
}

func (q *Quotas) loadPartial() error {
	err := q.deps.Store.Storage().View(func(tx kv.Txn) error {
		limits, err := tx.Get(partialKey)
		q.partial.Store(string(limits) == q.spaceLimits())
		return err
	})
	if err != nil && !errors.Is(err, kv.ErrNotFound) {
		return fmt.Errorf("reading whether logs were left out: %w", err)
	}
	return nil
}

// markPartial records that a log was left out. It saves that only if the node is full, because anyone can sign the head
// of a huge log. Any other node finds the log again when it compares logs after a restart.
func (q *Quotas) markPartial() {
	if !q.partial.Swap(true) {
		q.log.Info("not all logs fit on this node; it fetches the others on demand")
	}
	if q.partialSaved.Load() || !q.isFull() || q.partialSaved.Swap(true) {
		return
	}
	err := q.deps.Store.Storage().Update(func(tx kv.Txn) error { return tx.Set(partialKey, []byte(q.spaceLimits())) })
	if err != nil {
		q.log.Warn("cannot record that logs were left out", "err", err)
	}
}
