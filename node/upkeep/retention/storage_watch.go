package retention

import (
	"context"
	"errors"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store/blobs"
)

const (
	// spaceInterval is the time between checks of the free disk space.
	spaceInterval = 2 * time.Second
	// busyInterval is the time between checks of the free disk space while containerd is writing layers.
	busyInterval = 250 * time.Millisecond
	// maxSpaceBackoff is the longest pause between collections that leave too little space free.
	maxSpaceBackoff = time.Minute
)

// diskShortfall returns how many bytes must be freed on the disk before need more fit.
func diskShortfall(u blobs.Usage, need int64) int64 {
	if u.Disk == 0 {
		return 0
	}
	return max(need+u.Expected+u.KeepFree-u.Free, 0)
}

// WatchSpace polls the free disk space until ctx is done. It frees space when another program, such as containerd, has
// filled the disk or is about to. Scratch files go first. It also tells log whether the node is full.
func (gc *Collector) WatchSpace(ctx context.Context, log *SpaceLog) {
	store, forecast := gc.deps.Blobs, gc.deps.Layers.Forecast
	w := spaceWatch{usage: store.Usage, collect: func() {
		if err := gc.relieve(ctx); err != nil && ctx.Err() == nil {
			gc.log.Warn("cannot free disk space", "err", err)
		}
	}}
	for disk, wait := store.Usage().Disk, spaceInterval; ; {
		select {
		case <-ctx.Done():
			return
		case <-forecast.Began():
		case <-time.After(wait):
		}
		isWriting := forecast.Review(gc.deps.Clients.LeasedImages(0))
		wait = spaceInterval
		if isWriting {
			wait = busyInterval
		}
		store.ReclaimScratch(0)
		u := w.check(isWriting)
		if u.Disk != disk && u.Disk > 0 { // the volume was resized
			disk = u.Disk
			store.SetLimits(gc.deps.PinState.Cfg.Limits(disk), gc.reclaim)
		}
		log.observe(gc.IsFull())
	}
}

// relieve frees disk space. It first drops the node's copies of layers that containerd has too, because the node can
// still serve those afterwards. It runs a collection only if that is not enough.
func (gc *Collector) relieve(ctx context.Context) error {
	err := gc.duplicates.dropAll(ctx)
	if diskShortfall(gc.deps.Blobs.Usage(), 0) == 0 {
		return err
	}
	c := &collection{gc: gc, grace: gc.deps.PinState.Cfg.Grace, isUrgent: gc.deps.Layers.Forecast.SharesDisk()}
	return errors.Join(err, c.runExclusive(ctx, func(api.Progress) {}))
}

// IsFull reports whether a lack of space keeps images out of the cache. The blob store may refuse a layer although
// neither the quota nor KeepFree is reached yet. That does not count as full if the node can serve containerd's copy
// instead.
func (gc *Collector) IsFull() bool {
	if !gc.deps.Blobs.IsFull() {
		return false
	}
	u := gc.deps.Blobs.Usage()
	return u.Free < u.KeepFree || (u.Quota > 0 && u.Bytes >= u.Quota) || !gc.deps.Layers.Suffices()
}

// A spaceWatch decides when a lack of free disk space starts a collection.
type spaceWatch struct {
	usage   func() blobs.Usage
	collect func()

	last          time.Time // when the last collection ended
	took, backoff time.Duration
}

// check runs a collection if the disk is short of space, and returns the usage afterwards. While collections free
// nothing, it doubles the pause between them, up to maxSpaceBackoff.
//
// isWriting means that containerd is storing layers. Each of them may let the node drop its own copy, so the next
// collection may well succeed. The pause is then only as long as is needed to limit the CPU time.
func (w *spaceWatch) check(isWriting bool) blobs.Usage {
	before, began := w.usage(), time.Now()
	if diskShortfall(before, 0) == 0 {
		w.backoff = 0
		return before
	}
	if isWriting && before.Used() > before.SmallReserve {
		w.backoff = min(w.backoff, cooldownFactor*w.took)
	}
	if before.Used() == 0 || time.Since(w.last) < w.backoff {
		return before
	}
	w.collect()
	after := w.usage()
	w.last, w.took = time.Now(), time.Since(began)
	w.backoff = min(2*max(w.backoff, spaceInterval), maxSpaceBackoff)
	if after.Used() < before.Used() {
		w.backoff = 0
	}
	return after
}
