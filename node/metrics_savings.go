package node

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/dockchains/dockchain/node/internal/transfers"
)

// savingsMetrics are the figures of pulls, by registry. There are at most 102 of these.
type savingsMetrics struct {
	since func() map[string]transfers.PullFigures
}

var (
	pullsCounter         = limitDesc("pulls_total", "Images that clients pulled, by registry.", "registry")
	upstreamPullsCounter = limitDesc("pulls_asked_total", "Pulls for which the registry gave something.", "registry")
	pulledCounter        = limitDesc("pulled_bytes_total", "Bytes for pulls: from the registry, from neighbours, from other peers, and to clients of what was here.", "registry", "source")
	savedCounter         = limitDesc("saved_bytes_total", "Bytes that clients got and the registry did not have to send.", "registry")
)

// Describe implements prometheus.Collector.
func (m savingsMetrics) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{pullsCounter, upstreamPullsCounter, pulledCounter, savedCounter} {
		out <- d
	}
}

// Collect implements prometheus.Collector.
func (m savingsMetrics) Collect(out chan<- prometheus.Metric) {
	count := func(d *prometheus.Desc, n int64, labels ...string) {
		out <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(n), labels...)
	}
	for registry, f := range m.since() {
		count(pullsCounter, f.Pulls, registry)
		count(upstreamPullsCounter, f.Asked, registry)
		count(savedCounter, f.Saved, registry)
		count(pulledCounter, f.FromUpstream, registry, "registry")
		count(pulledCounter, f.FromNeighbours, registry, "neighbours")
		count(pulledCounter, f.FromPeers-f.FromNeighbours, registry, "peers")
		count(pulledCounter, f.FromDisk, registry, "disk")
	}
}
