package node

import (
	"runtime"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dockchains/dockchain/node/internal/mirror"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// pullMetrics are what alerts are made of: how long pulls take and how they end, and what the
// registries say.
type pullMetrics struct {
	version     string
	ended       func() transfers.PullOutcomes
	limits      func() []mirror.RateLimit
	unreachable func() []mirror.UnreachableRegistry
}

var (
	buildInfo        = limitDesc("build_info", "1, with the version of the program.", "version", "go", "platform")
	pullSeconds      = limitDesc("pull_seconds", "Seconds that pulls took that are done.")
	endedCounter     = limitDesc("pulls_ended_total", "Pulls that are over, by state: done or failed.", "state")
	remainingGauge   = limitDesc("rate_limit_remaining", "Pulls that a registry still allowed when it was last asked.", "registry")
	allowedGauge     = limitDesc("rate_limit", "Pulls that a registry allows in its time window.", "registry")
	unreachableGauge = limitDesc("registries_away", "Registries that do not answer, and from which clients pull.")
)

// Describe implements prometheus.Collector.
func (m pullMetrics) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{buildInfo, pullSeconds, endedCounter, remainingGauge, allowedGauge, unreachableGauge} {
		out <- d
	}
}

// Collect implements prometheus.Collector.
func (m pullMetrics) Collect(out chan<- prometheus.Metric) {
	gauge := func(d *prometheus.Desc, v float64, labels ...string) {
		out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
	}
	gauge(buildInfo, 1, m.version, runtime.Version(), runtime.GOOS+"/"+runtime.GOARCH)
	e := m.ended()
	out <- prometheus.MustNewConstHistogram(pullSeconds, e.ByState[transfers.PullDone], e.Seconds, e.Buckets)
	for state, n := range e.ByState {
		out <- prometheus.MustNewConstMetric(endedCounter, prometheus.CounterValue, float64(n), state)
	}
	for _, l := range m.limits() {
		gauge(remainingGauge, float64(l.Remaining), l.Registry)
		gauge(allowedGauge, float64(l.Limit), l.Registry)
	}
	gauge(unreachableGauge, float64(len(m.unreachable())))
}
