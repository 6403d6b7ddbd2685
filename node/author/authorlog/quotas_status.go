package authorlog

import (
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node/api"
)

// QuotaStats returns the quota counters, for metrics.
func (q *Quotas) QuotaStats() quota.Stats { return q.State.Stats() }

// Limits returns the configured quotas and their current usage.
func (q *Quotas) Limits() api.LimitStatus {
	t := q.State.inventory.Totals()
	s := api.LimitStatus{
		Limits: map[string]float64{}, Refused: map[string]uint64{},
		Authors: t.Authors, Entries: t.Entries, Bytes: t.Bytes, Largest: t.Largest, GivenUp: q.State.evicted.Load(),
	}
	s.Partial = q.Partial()
	if q.budget > 0 {
		s.Budget, s.BudgetUsed = int64(q.budget), q.diskOfStrangers()+q.indexExcess()
	}
	for _, l := range q.State.Config().Limits() {
		s.Limits[l.Name] = l.Value
	}
	for rule, n := range q.State.Stats().Refused {
		s.Refused[string(rule)] = n
	}
	return s
}
