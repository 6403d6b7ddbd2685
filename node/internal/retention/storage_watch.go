package retention

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/blobs"
)

const (
	// spaceInterval is the time between checks of the free disk space.
	spaceInterval = 2 * time.Second
	// maxSpaceBackoff is the longest pause between collections that leave too little space free.
	maxSpaceBackoff = time.Minute
)

// WatchSpace evicts images when something else fills the disk, and keeps log up to date, until ctx is done.
func (gc *Collector) WatchSpace(ctx context.Context, log *SpaceLog) {
	store := gc.deps.Blobs
	w := spaceWatch{usage: store.Usage, collect: func() {
		if _, err := gc.Collect(ctx, CollectRequest{}, nil); err != nil && ctx.Err() == nil {
			gc.log.Warn("cannot free disk space", "err", err)
		}
	}}
	for disk := store.Usage().Disk; retry.Sleep(ctx, spaceInterval); {
		u := w.check(time.Now())
		if u.Disk != disk && u.Disk > 0 { // the volume was resized
			disk = u.Disk
			store.SetLimits(gc.deps.PinState.Cfg.Limits(disk), gc.reclaim)
		}
		log.observe(store.IsFull())
	}
}

// A spaceWatch decides when a lack of free disk space starts a collection.
type spaceWatch struct {
	usage   func() blobs.Usage
	collect func()

	backoff time.Duration
	next    time.Time
}

// check collects if that is due, and returns the usage afterwards. It backs off while collections free nothing.
func (w *spaceWatch) check(now time.Time) blobs.Usage {
	before := w.usage()
	if before.Disk == 0 || before.Free >= before.KeepFree {
		w.backoff, w.next = 0, now
		return before
	}
	if before.Used() == 0 || now.Before(w.next) {
		return before
	}
	w.collect()
	after := w.usage()
	if w.backoff = min(2*max(w.backoff, spaceInterval), maxSpaceBackoff); after.Used() < before.Used() {
		w.backoff = 0
	}
	w.next = now.Add(w.backoff)
	return after
}
