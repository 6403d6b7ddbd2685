package metrics

import "github.com/prometheus/client_golang/prometheus"

// A table is a prometheus.Collector that reads one snapshot of type S per scrape, and derives all its metrics from it.
type table[S any] struct {
	read     func() (S, error)
	metrics  []metric[S]
	optional bool // an error from read omits the metrics
}

// newTable returns a collector of metrics whose snapshots come from read. If read is nil, it collects nothing.
func newTable[S any](read func() S, metrics ...metric[S]) prometheus.Collector {
	if read == nil {
		return table[S]{metrics: metrics}
	}
	return newFallibleTable(func() (S, error) { return read(), nil }, metrics...)
}

// newFallibleTable returns a collector that calls read once per scrape and derives metrics from the result. An error
// from read fails the scrape.
func newFallibleTable[S any](read func() (S, error), metrics ...metric[S]) prometheus.Collector {
	return table[S]{read: read, metrics: metrics}
}

// newOptionalTable returns a collector that calls read once per scrape and derives metrics from the result. If read
// fails, the scrape omits these metrics.
func newOptionalTable[S any](read func() (S, error), metrics ...metric[S]) prometheus.Collector {
	return table[S]{read: read, metrics: metrics, optional: true}
}

// Describe implements prometheus.Collector.
func (t table[S]) Describe(out chan<- *prometheus.Desc) {
	for _, m := range t.metrics {
		out <- m.desc
	}
}

// Collect implements prometheus.Collector.
func (t table[S]) Collect(out chan<- prometheus.Metric) {
	if t.read == nil {
		return
	}
	snapshot, err := t.read()
	if err != nil && t.optional {
		return
	}
	for _, m := range t.metrics {
		if err != nil {
			out <- prometheus.NewInvalidMetric(m.desc, err)
			continue
		}
		m.collect(snapshot, out)
	}
}

// A metric defines one Prometheus metric, and how to derive its samples from a snapshot of type S. Its constructors
// prefix the name with "dockchain_".
type metric[S any] struct {
	desc    *prometheus.Desc
	collect func(snapshot S, out chan<- prometheus.Metric)
}

// labels are the names of a metric's labels.
type labels []string

// An emitFunc reports one sample. It takes one value for each of the metric's labels, in the same order.
type emitFunc func(value float64, labelValues ...string)

// gauge returns a gauge without labels.
func gauge[S any](name, help string, value func(S) float64) metric[S] {
	return gaugeVec(name, help, nil, func(s S, emit emitFunc) { emit(value(s)) })
}

// counter returns a counter without labels.
func counter[S any](name, help string, value func(S) float64) metric[S] {
	return counterVec(name, help, nil, func(s S, emit emitFunc) { emit(value(s)) })
}

// gaugeVec returns a gauge with one series for each sample that samples emits.
func gaugeVec[S any](name, help string, names labels, samples func(S, emitFunc)) metric[S] {
	return vec(prometheus.GaugeValue, newDesc(name, help, names), samples)
}

// counterVec returns a counter with one series for each sample that samples emits.
func counterVec[S any](name, help string, names labels, samples func(S, emitFunc)) metric[S] {
	return vec(prometheus.CounterValue, newDesc(name, help, names), samples)
}

func vec[S any](kind prometheus.ValueType, desc *prometheus.Desc, samples func(S, emitFunc)) metric[S] {
	return metric[S]{desc, func(s S, out chan<- prometheus.Metric) {
		samples(s, func(value float64, labelValues ...string) {
			out <- prometheus.MustNewConstMetric(desc, kind, value, labelValues...)
		})
	}}
}

// histogram returns a histogram without labels. The buckets map upper bounds to cumulative counts.
func histogram[S any](name, help string, value func(S) (n uint64, sum float64, buckets map[float64]uint64)) metric[S] {
	desc := newDesc(name, help, nil)
	return metric[S]{desc, func(s S, out chan<- prometheus.Metric) {
		n, sum, buckets := value(s)
		out <- prometheus.MustNewConstHistogram(desc, n, sum, buckets)
	}}
}

func newDesc(name, help string, names labels) *prometheus.Desc {
	return prometheus.NewDesc("dockchain_"+name, help, names, nil)
}

// emitMap emits each value of m, with its key as the only label value.
func emitMap[N int64 | uint64 | float64](emit emitFunc, m map[string]N) {
	for key, value := range m {
		emit(float64(value), key)
	}
}

// oneIf returns 1 if b is true, and 0 otherwise.
func oneIf(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
