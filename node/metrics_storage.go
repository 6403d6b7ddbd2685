package node

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/dockchains/dockchain/node/internal/retention"
)

// Storage is keeping.StorageConfig, named again for those who know only this
// package.
type Storage = retention.StorageConfig

// storageMetrics shows what is on the disk, and what was collected.
type storageMetrics struct {
	stats func() retention.StorageFigures
}

type storageMetric struct {
	desc  *prometheus.Desc
	kind  prometheus.ValueType
	value func(retention.StorageFigures) float64
}

func storageMetricTable() []storageMetric {
	type s = retention.StorageFigures
	gauge := func(name, help string, f func(s) float64) storageMetric {
		return storageMetric{prometheus.NewDesc("dockchain_storage_"+name, help, nil, nil), prometheus.GaugeValue, f}
	}
	counter := func(name, help string, f func(s) float64) storageMetric {
		return storageMetric{prometheus.NewDesc("dockchain_gc_"+name, help, nil, nil), prometheus.CounterValue, f}
	}
	return []storageMetric{
		gauge("used_bytes", "Bytes of all content files, with those under way.", func(f s) float64 { return float64(f.Used()) }),
		gauge("staged_bytes", "Bytes of these that are being transferred, or reserved for transfers.", func(f s) float64 { return float64(f.Staged) }),
		gauge("quota_bytes", "Bytes that all content files may have; 0 for no limit.", func(f s) float64 { return float64(f.Quota) }),
		gauge("free_bytes", "Bytes free on the disk.", func(f s) float64 { return float64(f.Free) }),
		gauge("keep_free_bytes", "Bytes of the disk that are left free.", func(f s) float64 { return float64(f.KeepFree) }),
		gauge("pinned_images", "Images pinned.", func(f s) float64 { return float64(f.Pinned) }),
		gauge("scarce_images", "Pinned images with fewer holders than keep_seeders.", func(f s) float64 { return float64(f.Scarce) }),
		gauge("lent_bytes", "Bytes of images kept for others.", func(f s) float64 { return float64(f.Lent) }),
		counter("runs_total", "Times that unneeded files were removed.", func(f s) float64 { return float64(f.Runs) }),
		counter("bytes_total", "Bytes of unneeded files that were removed.", func(f s) float64 { return float64(f.Collected) }),
		counter("evicted_images_total", "Images that were removed to make room.", func(f s) float64 { return float64(f.Evicted) }),
		counter("refused_total", "Times that no room could be made.", func(f s) float64 { return float64(f.Refused) }),
	}
}

// Describe implements prometheus.Collector.
func (m storageMetrics) Describe(out chan<- *prometheus.Desc) {
	for _, f := range storageMetricTable() {
		out <- f.desc
	}
}

// Collect implements prometheus.Collector.
func (m storageMetrics) Collect(out chan<- prometheus.Metric) {
	now := m.stats()
	for _, f := range storageMetricTable() {
		out <- prometheus.MustNewConstMetric(f.desc, f.kind, f.value(now))
	}
}
