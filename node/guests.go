package node

import (
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dockchains/dockchain/node/internal/guests"
)

// GuestsConfig opens a door for people without a node. Its fields say their defaults.
type GuestsConfig = guests.Config

// guestMetrics count what guests asked and got.
type guestMetrics struct{ server *guests.Server }

var (
	guestRequests = limitDesc("guests_requests_total", "Requests of guests, by the HTTP status of the answer.", "code")
	guestBytes    = limitDesc("guests_bytes_total", "Bytes sent to guests.")
)

// Describe implements prometheus.Collector.
func (guestMetrics) Describe(out chan<- *prometheus.Desc) {
	out <- guestRequests
	out <- guestBytes
}

// Collect implements prometheus.Collector.
func (m guestMetrics) Collect(out chan<- prometheus.Metric) {
	if m.server == nil {
		return
	}
	for status, n := range m.server.Requests() {
		out <- prometheus.MustNewConstMetric(guestRequests, prometheus.CounterValue, float64(n), strconv.Itoa(status))
	}
	bytes, _ := m.server.Sent()
	out <- prometheus.MustNewConstMetric(guestBytes, prometheus.CounterValue, float64(bytes))
}
