package retention

import (
	"context"
	"errors"
	"time"

	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

const (
	// spaceInterval is the time between checks of the free disk space.
	spaceInterval = 2 * time.Second
	// busyInterval replaces spaceInterval while containerd writes.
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

// WatchSpace frees space when something else fills the disk or is about to, and keeps log up to date, until ctx is done.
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
		u := w.check(isWriting)
		if u.Disk != disk && u.Disk > 0 { // the volume was resized
			disk = u.Disk
			store.SetLimits(gc.deps.PinState.Cfg.Limits(disk), gc.reclaim)
		}
		log.observe(gc.IsFull())
	}
}

// relieve frees disk space. It begins with the copies that containerd has too, which costs the cache nothing.
func (gc *Collector) relieve(ctx context.Context) error {
	err := gc.duplicates.dropAll(ctx)
	if diskShortfall(gc.deps.Blobs.Usage(), 0) == 0 {
		return err
	}
	c := &collection{gc: gc, grace: gc.deps.PinState.Cfg.Grace, isUrgent: gc.deps.Layers.Forecast.SharesDisk()}
	return errors.Join(err, c.runExclusive(ctx, func(transfers.Progress) {}))
}

// IsFull reports whether a lack of space keeps images out of the cache. A copy that the store has refused does not count
// if containerd's serves instead.
func (gc *Collector) IsFull() bool {
	if !gc.deps.Blobs.IsFull() {
		return false
	}
	u := gc.deps.Blobs.Usage()
	return u.Free < u.KeepFree || u.Quota > 0 && u.Bytes >= u.Quota || !gc.deps.Layers.Suffices()
}

// A spaceWatch decides when a lack of free disk space starts a collection.
type spaceWatch struct {
	usage   func() blobs.Usage
	collect func()

	last          time.Time // when the last collection ended
	took, backoff time.Duration
}

// check collects if that is due, and returns the usage afterwards. It backs off while collections free nothing. While
// containerd writes, each of its layers can make a copy needless, so the pause only limits the CPU time.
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
