package node

import (
	"os"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/views"
	"github.com/dockchains/dockchain/node/journal/forward"
)

// JournalEndpoint is somebody who is told what the journal of this machine has.
type JournalEndpoint = forward.Endpoint

// openForwarding finds how far the endpoints of the journal are.
func (n *Node) openForwarding() (err error) {
	if !n.online {
		return nil
	}
	host, err := os.Hostname()
	if err != nil {
		n.log.Debug("this machine has no name", "err", err)
	}
	n.forwarding, err = forward.New(forward.Config{
		Journal: n.journal, Endpoints: n.cfg.JournalEndpoints, Source: ledger.Origin(n.cfg.Network, n.me.ID), Host: host, Version: n.cfg.Version,
		Signer: n.keyring.Current, Places: n.store.Storage(), Now: n.cfg.Now, Log: n.log,
	})
	return err
}

// journalEndpoints tells how far they are.
func (n *Node) journalEndpoints() (out []views.JournalEndpoint) {
	if n.forwarding == nil {
		return nil
	}
	for _, s := range n.forwarding.Stats() {
		e := views.JournalEndpoint{Name: s.Name, Behind: s.Behind, Error: s.LastError, Disabled: s.Disabled}
		if !s.Oldest.IsZero() {
			e.Oldest = &s.Oldest
		}
		out = append(out, e)
	}
	return out
}

// forwardMetrics shows how far the endpoints of the journal are.
type forwardMetrics struct {
	stats func() []forward.Stats
	now   func() time.Time
}

var (
	endpointLag    = limitDesc("journal_endpoint_behind", "Entries of the journal that an endpoint does not have yet.", "endpoint")
	endpointAge    = limitDesc("journal_endpoint_behind_seconds", "Age in seconds of the oldest of these entries; 0: it has all.", "endpoint")
	endpointStatus = limitDesc("journal_endpoint_status", "HTTP status of an endpoint's last answer; 0: none came.", "endpoint")
	endpointEvents = limitDesc("journal_endpoint_entries_total", "Entries for an endpoint: delivered, and of those refused; and attempts that failed.", "endpoint", "event")
)

// Describe implements prometheus.Collector.
func (m forwardMetrics) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{endpointLag, endpointAge, endpointStatus, endpointEvents} {
		out <- d
	}
}

// Collect implements prometheus.Collector.
func (m forwardMetrics) Collect(out chan<- prometheus.Metric) {
	for _, s := range m.stats() {
		age := 0.0
		if !s.Oldest.IsZero() {
			age = max(0, m.now().Sub(s.Oldest).Seconds())
		}
		for d, v := range map[*prometheus.Desc]float64{endpointLag: float64(s.Behind), endpointAge: age, endpointStatus: float64(s.LastStatus)} {
			out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, s.Name)
		}
		for event, v := range map[string]int64{"delivered": s.Delivered, "refused": s.Refused, "failure": s.Failures} {
			out <- prometheus.MustNewConstMetric(endpointEvents, prometheus.CounterValue, float64(v), s.Name, event)
		}
	}
}

// registerForwardMetrics adds them to those of the node.
func (n *Node) registerForwardMetrics(reg *prometheus.Registry) {
	if n.forwarding == nil {
		return
	}
	now := n.cfg.Now
	if now == nil {
		now = time.Now
	}
	reg.MustRegister(forwardMetrics{n.forwarding.Stats, now})
}
