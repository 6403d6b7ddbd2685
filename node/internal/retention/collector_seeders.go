package retention

import (
	"context"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const (
	// unpinnedCountsPerRound limits the unpinned images for which one replication pass counts the copies on other
	// nodes. They are counted only when the disk quota is nearly full, least recently used first.
	unpinnedCountsPerRound = 16
)

// runReplication keeps pinned images available until ctx is done. It downloads their missing files and counts the
// nodes that have them. An image with too few copies is checked more often, announced again and offered to peers.
func (gc *Collector) runReplication(ctx context.Context) {
	cfg := gc.deps.PinState.Cfg
	tries := map[metainfo.Infohash]int{}
	next := map[digest.Digest]time.Time{}
	wait := min(time.Second, cfg.CheckEvery)
	for {
		timer := time.NewTimer(wait)
		select {
		case <-ctx.Done():
			timer.Stop()
			return
		case <-gc.deps.PinState.Pins.Changed:
			timer.Stop()
		case <-timer.C:
		}
		gc.deps.Pinner.SyncFollowed(ctx)
		for _, rec := range gc.deps.PinState.Pins.List() {
			if ctx.Err() != nil {
				return
			}
			if time.Now().Before(next[rec.Digest]) {
				continue
			}
			every := cfg.CheckEvery
			if gc.deps.Pinner.MaintainPin(ctx, rec, tries) {
				every /= scarceSpeedup
			}
			next[rec.Digest] = time.Now().Add(every)
		}
		gc.countUnpinned(ctx)
		wait = max(cfg.CheckEvery/scarceSpeedup, 10*time.Millisecond)
	}
}

// countUnpinned counts how many other nodes have each of the images that would be evicted next. It does so only when
// space is nearly exhausted.
func (gc *Collector) countUnpinned(ctx context.Context) {
	u := gc.deps.Blobs.Usage()
	if (u.Quota == 0 || u.Used() < u.Quota/10*8) && (u.Free == 0 || u.Free > 2*u.KeepFree) {
		return
	}
	s := newLiveSet()
	s.brief = true
	if err := gc.markLocalImages(ctx, s); err != nil {
		gc.log.Warn("cannot count the holders of images", "err", err)
		return
	}
	s.images = slices.DeleteFunc(s.images, (*storedImage).isProtected)
	slices.SortFunc(s.images, func(a, b *storedImage) int { return a.lastUsed.Compare(b.lastUsed) })
	for _, v := range s.images[:min(len(s.images), unpinnedCountsPerRound)] {
		ih, err := metainfo.ParseInfohash(v.infohash)
		if err != nil || ctx.Err() != nil {
			continue
		}
		c, known := gc.deps.PinState.counts.Get(ih)
		if !known || gc.deps.Clock.Now().Sub(c.At) > gc.deps.PinState.Cfg.CheckEvery {
			gc.deps.Pinner.CountHolders(ctx, ih, v.root)
		}
	}
}
