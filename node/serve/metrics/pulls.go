package metrics

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

func pullsTable(read func() transfers.PullOutcomes) prometheus.Collector {
	return newTable(read,
		histogram("pull_seconds", "Duration of successful pulls, in seconds.",
			func(s transfers.PullOutcomes) (uint64, float64, map[float64]uint64) {
				return s.ByState[api.PullDone], s.Seconds, s.Buckets
			}),
		counterVec("pulls_ended_total", "Finished pulls, by state: done or failed.",
			labels{"state"}, func(s transfers.PullOutcomes, emit emitFunc) {
				emitMap(emit, s.ByState)
			}),
	)
}

// savingsTable returns a collector of pull statistics, labelled by registry. The label's cardinality is bounded,
// because read returns at most 102 keys.
func savingsTable(read func() map[string]api.PullFigures) prometheus.Collector {
	return newTable(read,
		counterVec("pulls_total", "Images that clients pulled, by registry.",
			labels{"registry"}, func(totals map[string]api.PullFigures, emit emitFunc) {
				for registry, f := range totals {
					emit(float64(f.Pulls), registry)
				}
			}),
		counterVec("pulls_asked_total", "Pulls that downloaded anything from the registry.",
			labels{"registry"}, func(totals map[string]api.PullFigures, emit emitFunc) {
				for registry, f := range totals {
					emit(float64(f.Asked), registry)
				}
			}),
		counterVec("pulled_bytes_total",
			"Bytes of pulls, by source: the registry, neighbours, other peers, or the local disk.",
			labels{"registry", "source"}, func(totals map[string]api.PullFigures, emit emitFunc) {
				for registry, f := range totals {
					emit(float64(f.FromUpstream), registry, "registry")
					emit(float64(f.FromNeighbours), registry, "neighbours")
					emit(float64(f.FromPeers-f.FromNeighbours), registry, "peers")
					emit(float64(f.FromDisk), registry, "disk")
				}
			}),
		counterVec("saved_bytes_total", "Bytes that clients got and the registry did not have to send.",
			labels{"registry"}, func(totals map[string]api.PullFigures, emit emitFunc) {
				for registry, f := range totals {
					emit(float64(f.Saved), registry)
				}
			}),
	)
}

func reusedBytesTable(read func() int64) prometheus.Collector {
	return newTable(read,
		counter("found_bytes_total", "Bytes of fetched layers that were copied from local layers.",
			func(n int64) float64 { return float64(n) }),
	)
}

func mountsTable(mounts func(context.Context) (api.MountsStatus, error)) prometheus.Collector {
	read := func() api.MountsStatus {
		s, _ := mounts(context.Background()) // only reads memory, and cannot fail
		return s
	}
	return newTable(read,
		gaugeVec("early_mounts", "Mounted layers: early (still being fetched), whole, failed, or held (only by containers).",
			labels{"state"}, func(s api.MountsStatus, emit emitFunc) {
				counts := map[string]int64{api.MountEarly: 0, api.MountWhole: 0, api.MountFailed: 0}
				for _, layer := range s.Layers {
					counts[layer.State]++
				}
				counts["held"] = int64(len(s.Held))
				emitMap(emit, counts)
			}),
	)
}
