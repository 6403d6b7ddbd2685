package retention

import (
	"context"
	"log/slog"
	"sync"
)

// Collector frees the disk.
type Collector struct {
	*Room

	log           *slog.Logger
	LocalRegistry Shelf // nil: there is no local registry
	disk          *diskState
}

// NewCollector bounds the files that are here.
func NewCollector(r *Room, shelf Shelf, log *slog.Logger) *Collector {
	x := &Collector{Room: r, log: log, LocalRegistry: shelf, disk: newDiskState()}
	r.Blobs.SetLimits(r.Pinner.State.Cfg.Limits(r.Blobs.Usage().Disk), x.reclaim)
	return x
}

// Run collects now and then, and with a network sees to it that others hold what is
// pinned, until ctx ends.
func (collector *Collector) Run(ctx context.Context) {
	var wg sync.WaitGroup
	wg.Go(func() { collector.runGC(ctx) })
	if collector.Net != nil {
		wg.Go(func() { collector.runReplication(ctx) })
	}
	wg.Wait()
}
