package node

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/dockchains/dockchain/node/engine/watch"
)

// openWatcher opens what follows the Docker Engine, where that is wanted.
func (n *Node) openWatcher() {
	if n.cfg.WatchDocker {
		n.watcher = watch.New(watch.Config{}, n.journal, n.log.With("component", "watch"))
	}
}

// watchMetrics shows how the Docker Engine is watched.
type watchMetrics struct{ stats func() watch.Stats }

var (
	watchedCounter = limitDesc("watch_events_total", "Events of the Docker Engine: kept in the journal, ignored, malformed; and gaps, about which nothing is known.", "event")
	watchingGauge  = limitDesc("watch_connected", "1 while the node receives the Docker Engine's events.")
)

// Describe implements prometheus.Collector.
func (m watchMetrics) Describe(out chan<- *prometheus.Desc) {
	out <- watchedCounter
	out <- watchingGauge
}

// Collect implements prometheus.Collector.
func (m watchMetrics) Collect(out chan<- prometheus.Metric) {
	s := m.stats()
	for event, n := range map[string]int64{"kept": s.Kept, "passed": s.Passed, "malformed": s.Malformed, "gap": s.Gaps} {
		out <- prometheus.MustNewConstMetric(watchedCounter, prometheus.CounterValue, float64(n), event)
	}
	connected := 0.0
	if s.Listening {
		connected = 1
	}
	out <- prometheus.MustNewConstMetric(watchingGauge, prometheus.GaugeValue, connected)
}
