package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/timestamps"
)

func limitsTable(read func() api.LimitStatus) prometheus.Collector {
	return newTable(read,
		gaugeVec("quota_limit", "Limits of this node; rate limits as tokens per second and burst size.",
			labels{"limit"}, func(s api.LimitStatus, emit emitFunc) {
				emitMap(emit, s.Limits)
			}),
		counterVec("quota_refused_total", "Refusals, by limit.",
			labels{"limit"}, func(s api.LimitStatus, emit emitFunc) {
				emitMap(emit, s.Refused)
			}),
		gauge("ledger_others", "Authors whose logs are kept, without this node's own.",
			func(s api.LimitStatus) float64 { return float64(s.Authors) }),
		gauge("ledger_bytes", "Total size of other authors' logs.",
			func(s api.LimitStatus) float64 { return float64(s.Bytes) }),
		gauge("ledger_largest_bytes", "Size of the largest log of another author.",
			func(s api.LimitStatus) float64 { return float64(s.Largest) }),
		counter("ledger_given_up_total", "Logs that were removed to make room for others.",
			func(s api.LimitStatus) float64 { return float64(s.GivenUp) }),
	)
}

func quotaTable(read func() quota.Stats) prometheus.Collector {
	return newTable(read,
		gauge("quota_peers", "Peers tracked by the rate limiter.",
			func(s quota.Stats) float64 { return float64(s.Peers) }),
		gauge("quota_authors", "Authors tracked by the rate limiter.",
			func(s quota.Stats) float64 { return float64(s.Authors) }),
		counter("quota_displaced_total", "Peers and authors evicted from the rate limiter while still active.",
			func(s quota.Stats) float64 { return float64(s.Displaced) }),
		counter("quota_heard_bytes_total", "Bytes of entries that peers sent within their rates.",
			func(s quota.Stats) float64 { return float64(s.Heard.Bytes) }),
		counter("quota_published_entries_total", "Gossiped entries within the rates of their authors.",
			func(s quota.Stats) float64 { return float64(s.Published.Entries) }),
		counter("quota_kept_entries_total", "Synced entries that fit within the storage limits.",
			func(s quota.Stats) float64 { return float64(s.Kept.Entries) }),
		counter("quota_begun_logs_total", "New logs requested from peers within their rate limits.",
			func(s quota.Stats) float64 { return float64(s.Begun) }),
	)
}

func nameChecksTable(read func() map[string]uint64) prometheus.Collector {
	return newTable(read,
		counterVec("names_checked_total",
			"Checks of names that authors claim: named, nobody, changed (another author than before), or away.",
			labels{"result"}, func(counts map[string]uint64, emit emitFunc) {
				emitMap(emit, counts)
			}),
	)
}

func timestampsTable(read func() map[timestamps.Result]int64) prometheus.Collector {
	return newTable(read,
		counterVec("timestamps_total", "Timestamp requests, by service and by result: dated, pending or failed.",
			labels{"service", "result"}, func(counts map[timestamps.Result]int64, emit emitFunc) {
				for r, n := range counts {
					emit(float64(n), r.Service, r.Result)
				}
			}),
	)
}

func indexRequestsTable(read func() map[string]uint64) prometheus.Collector {
	return newTable(read,
		counterVec("index_requests_total", "Other nodes' requests to this index node, admitted or refused by its limits.",
			labels{"result"}, func(counts map[string]uint64, emit emitFunc) { emitMap(emit, counts) }),
	)
}
