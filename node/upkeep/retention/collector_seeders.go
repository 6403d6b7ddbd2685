package retention

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const (
	// unpinnedCountsPerRound limits the unpinned images for which one replication pass counts the copies on other
	// nodes. They are counted only when the disk quota is nearly full, least recently used first.
	unpinnedCountsPerRound = 16
	// maxRelistedChecks limits the cost of rebuilding the list of checks. Up to this many checks, runReplication
	// rebuilds the list in every round. With more, it does so only after the wanted set was updated.
	maxRelistedChecks = 256
)

// runReplication fetches the missing images of the wanted set and runs the periodic checks, until ctx is done. Checks
// wait for answers from peers, so they run in a different goroutine than keepWanted, which fills the fetch queue.
func (gc *Collector) runReplication(ctx context.Context) {
	pn, every := gc.deps.Pinner, gc.deps.PinState.Cfg.recheckEvery()
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { pn.keepWanted(ctx, gc.deps.Fetches) })
	retry.Sleep(ctx, min(time.Second, every)) // give the first peers time to connect
	var counted time.Time
	schedule := checkSchedule{byKey: map[string]*checkState{}}
	for hasChanged := true; ctx.Err() == nil; {
		// Rebuild the list of checks even if the wanted set has not changed, to find the user's releases that were
		// stored after its last update. But do not rebuild it from a stale set. That set lacks the images of later
		// uploads, whose checks would be dropped.
		if hasChanged || (len(schedule.queue) <= maxRelistedChecks && !gc.deps.PinState.wanted.Load().isStale.Load()) {
			schedule.set(pn.checks(ctx))
		}
		hasChanged = false
		wait := schedule.runDue(ctx, every)
		if time.Since(counted) >= every {
			counted = time.Now()
			gc.countUnpinned(ctx)
		}
		select {
		case <-ctx.Done():
		case <-pn.wantedChanged:
			hasChanged = true
		case wanted := <-pn.wantedAdded:
			schedule.add(pn.imageChecks(ctx, wanted))
		case <-time.After(wait):
		}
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
			gc.deps.Pinner.countHolders(ctx, ih, v.root)
		}
	}
}
