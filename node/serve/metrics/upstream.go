package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/upstream"
)

func mirrorTable(read func() mirror.UpstreamStats) prometheus.Collector {
	return newTable(read,
		counter("upstream_bytes_total", "Bytes from third-party registries.",
			func(s mirror.UpstreamStats) float64 { return float64(s.Bytes) }),
		counter("upstream_stale_total", "Stale responses used because the registry did not respond.",
			func(s mirror.UpstreamStats) float64 { return float64(s.Stale) }),
	)
}

func upstreamTable(read func() upstream.Stats) prometheus.Collector {
	return newTable(read,
		counter("upstream_requests_total", "Requests to third-party registries.",
			func(s upstream.Stats) float64 { return float64(s.Requests) }),
		counter("upstream_transfers_total", "Blobs, or parts of them, requested from third-party registries.",
			func(s upstream.Stats) float64 { return float64(s.Transfers) }),
		counter("upstream_rate_limited_total", "Times that a third-party registry asked for fewer requests.",
			func(s upstream.Stats) float64 { return float64(s.RateLimited) }),
	)
}

func rateLimitsTable(read func() []api.RateLimit) prometheus.Collector {
	return newTable(read,
		gaugeVec("rate_limit", "Pulls that a registry allows in its time window.",
			labels{"registry"}, func(limits []api.RateLimit, emit emitFunc) {
				for _, l := range limits {
					emit(float64(l.Limit), l.Registry)
				}
			}),
		gaugeVec("rate_limit_remaining", "Pulls that a registry still allowed when it was last asked.",
			labels{"registry"}, func(limits []api.RateLimit, emit emitFunc) {
				for _, l := range limits {
					emit(float64(l.Remaining), l.Registry)
				}
			}),
	)
}

func unreachableTable(read func() []api.UnreachableRegistry) prometheus.Collector {
	return newTable(read,
		gauge("registries_away", "Unreachable registries that clients pull from.",
			func(registries []api.UnreachableRegistry) float64 { return float64(len(registries)) }),
	)
}
