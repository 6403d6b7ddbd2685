package node

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/timestamps"
)

// DatesConfig says who is asked for dates, and whose count. Its fields say their defaults.
type DatesConfig = timestamps.Config

// ProveRelease adds the dates of the release.
func (b backend) ProveRelease(ctx context.Context, target string) (authorlog.LedgerProof, error) {
	return b.withDates(ctx, target, b.Exchange.ProveRelease)
}

// ProveSignatures adds those of all signers.
func (b backend) ProveSignatures(ctx context.Context, target string) (authorlog.LedgerProof, error) {
	return b.withDates(ctx, target, b.Exchange.ProveSignatures)
}

func (b backend) withDates(ctx context.Context, target string, prove func(context.Context, string) (authorlog.LedgerProof, error)) (authorlog.LedgerProof, error) {
	p, err := prove(ctx, target)
	if err == nil {
		b.node.services.Dates.AddTo(ctx, &p)
	}
	return p, err
}

// timestampMetrics count the requests for dates.
type timestampMetrics struct{ stamper *timestamps.Stamper }

var timestampRequests = limitDesc("timestamps_total", "Requests for dates, by service and by result: dated, pending or failed.", "service", "result")

// Describe implements prometheus.Collector.
func (timestampMetrics) Describe(out chan<- *prometheus.Desc) { out <- timestampRequests }

// Collect implements prometheus.Collector.
func (m timestampMetrics) Collect(out chan<- prometheus.Metric) {
	for r, n := range m.stamper.Results() {
		out <- prometheus.MustNewConstMetric(timestampRequests, prometheus.CounterValue, float64(n), r.Service, r.Result)
	}
}
