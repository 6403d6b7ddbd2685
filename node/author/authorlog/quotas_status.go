package authorlog

import (
	"github.com/dockchains/dockchain/ledger/quota"
)

// LimitStatus shows the quotas for other authors' logs, their usage, and the refusals since the node started.
type LimitStatus struct {
	Limits  map[string]float64 `json:"limits"`
	Authors int64              `json:"authors"` // number of stored logs, excluding this node's own
	Entries int64              `json:"entries"`
	Bytes   int64              `json:"bytes"`   // total size of the stored logs
	Largest int64              `json:"largest"` // bytes of the largest log
	GivenUp uint64             `json:"given_up"`
	Refused map[string]uint64  `json:"refused"` // number of refusals, by limit
	// Budget is the disk space for strangers' logs, in bytes. It is left out if there is no budget.
	Budget     int64 `json:"budget,omitempty"`
	BudgetUsed int64 `json:"budget_used,omitempty"` // estimated disk usage of strangers' logs, index included
	Partial    bool  `json:"partial,omitempty"`     // the node has left logs out for lack of space
}

// QuotaStats returns the quota counters, for metrics.
func (q *Quotas) QuotaStats() quota.Stats { return q.State.Stats() }

// Limits returns the configured quotas and their current usage.
func (q *Quotas) Limits() LimitStatus {
	t := q.State.inventory.Totals()
	s := LimitStatus{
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
