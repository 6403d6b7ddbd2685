package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/dockchains/dockchain/node/upkeep/retention"
)

func storageTable(read func() retention.StorageFigures) prometheus.Collector {
	return newTable(read,
		gauge("storage_used_bytes", "Bytes of all content files, including partial downloads.",
			func(s retention.StorageFigures) float64 { return float64(s.Used()) }),
		gauge("storage_staged_bytes", "Bytes of partial downloads and of space reserved for transfers.",
			func(s retention.StorageFigures) float64 { return float64(s.Staged) }),
		gauge("storage_quota_bytes", "Storage quota for content files, in bytes; 0 for no limit.",
			func(s retention.StorageFigures) float64 { return float64(s.Quota) }),
		gauge("storage_free_bytes", "Bytes free on the disk.",
			func(s retention.StorageFigures) float64 { return float64(s.Free) }),
		gauge("storage_keep_free_bytes", "Disk space that the node keeps free, in bytes.",
			func(s retention.StorageFigures) float64 { return float64(s.KeepFree) }),
		gauge("storage_pinned_images", "Images pinned.",
			func(s retention.StorageFigures) float64 { return float64(s.Pinned) }),
		gauge("storage_scarce_images", "Pinned images with fewer holders than keep_seeders.",
			func(s retention.StorageFigures) float64 { return float64(s.Scarce) }),
		gauge("storage_lent_bytes", "Bytes of images kept for others.",
			func(s retention.StorageFigures) float64 { return float64(s.Lent) }),
		counter("gc_runs_total", "Times that unneeded files were removed.",
			func(s retention.StorageFigures) float64 { return float64(s.Runs) }),
		counter("gc_bytes_total", "Bytes of unneeded files that were removed.",
			func(s retention.StorageFigures) float64 { return float64(s.Collected) }),
		counter("gc_evicted_images_total", "Images that were removed to make room.",
			func(s retention.StorageFigures) float64 { return float64(s.Evicted) }),
		counter("gc_refused_total", "Times that garbage collection could not free enough space.",
			func(s retention.StorageFigures) float64 { return float64(s.Refused) }),
	)
}

func storageFullTable(read func() bool) prometheus.Collector {
	return newTable(read,
		gauge("storage_full", "1 while the node refuses images because its disk or a storage quota is used up.", oneIf),
	)
}
