package retention

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store/contentstore"
)

const (
	// The node's blob store is compared with containerd's four times per StorageConfig.Settle. minScanInterval and
	// maxScanInterval bound the resulting interval.
	minScanInterval, maxScanInterval = 50 * time.Millisecond, 15 * time.Second
	// scansPerReview is the number of scans after which deduplicator.kept is cleared, so that the duplicates that had
	// to stay are considered again.
	scansPerReview = 20
	// unsyncedScanInterval is the time between scans for unsynced duplicates. It is short, so that they can be dropped
	// before the operating system writes them to the disk.
	unsyncedScanInterval = 3 * time.Second
)

// A deduplicator saves disk space by deleting the node's copies of cached layers that containerd has too. Such a copy
// is called a duplicate.
type deduplicator struct {
	gc *Collector

	mu      sync.Mutex // held during a scan
	dropper *contentstore.Dropper
	// kept marks the duplicates that the last attempt had to keep. Scans skip them, because each attempt to drop a
	// duplicate lists all images.
	kept map[digest.Digest]bool
}

// run drops duplicate layers until ctx is done.
func (dd *deduplicator) run(ctx context.Context) {
	interval := min(max(dd.gc.deps.PinState.Cfg.Settle/4, minScanInterval), maxScanInterval)
	dd.mu.Lock()
	defer dd.mu.Unlock()
	defer dd.dropper.Close()
	for scan := 0; dd.awaitScan(ctx, interval); scan++ {
		if scan%scansPerReview == 0 {
			clear(dd.kept)
		}
		dd.rescue(ctx)
		if err := dd.scan(ctx); err != nil && ctx.Err() == nil {
			dd.gc.log.Warn("cannot drop the layers that containerd has", "err", err)
		}
	}
}

func (dd *deduplicator) rescue(ctx context.Context) {
	if err := dd.dropper.Rescue(ctx); err != nil && ctx.Err() == nil {
		dd.gc.log.Warn("cannot keep a layer that containerd has discarded", "err", err)
	}
}

// sleep releases mu while it waits for d. It returns false if ctx ends first.
func (dd *deduplicator) sleep(ctx context.Context, d time.Duration) bool {
	dd.mu.Unlock()
	defer dd.mu.Lock()
	return retry.Sleep(ctx, d)
}

// dropAll frees space at once when the disk is short of it. It drops the duplicates that only cached images use,
// without waiting for StorageConfig.Settle. It also closes the files that containerd has deleted, which releases their
// space. Copies that the node holds for its site are dropped only if less than StorageConfig.KeepFree is free.
func (dd *deduplicator) dropAll(ctx context.Context) error {
	deps := dd.gc.deps
	dd.mu.Lock()
	defer dd.mu.Unlock()
	if !deps.Net.IsOnline() || !deps.Layers.IsEnabled() || ctx.Err() != nil {
		return nil
	}
	dd.rescue(ctx)
	before, u := deps.Blobs.Cutoff(time.Now()), deps.Blobs.Usage()
	duplicates, err := dd.dropper.Duplicates()
	if err != nil {
		return err
	}
	maps.DeleteFunc(duplicates, func(d digest.Digest, _ time.Time) bool {
		return u.Free >= u.KeepFree && deps.Layers.IsKept(d)
	})
	return dd.drop(ctx, duplicates, before, func(*storedImage) bool { return false })
}

// awaitScan sleeps for interval, and returns false once ctx is done. If containerd seems to keep its layers after
// unpacking them, awaitScan also drops unsynced duplicates every unsyncedScanInterval.
func (dd *deduplicator) awaitScan(ctx context.Context, interval time.Duration) bool {
	for ; interval > unsyncedScanInterval && dd.dropper.KeepsLayers(); interval -= unsyncedScanInterval {
		if !dd.sleep(ctx, unsyncedScanInterval) {
			return false
		}
		if err := dd.scanUnsynced(ctx); err != nil {
			dd.gc.log.Debug("cannot drop unsynced layers", "err", err) // a regular scan warns if the error persists
		}
	}
	return dd.sleep(ctx, interval)
}

// scanUnsynced drops the duplicates that are not yet synced to the disk, without waiting for StorageConfig.Settle. A
// power failure could lose such a copy anyway, so nothing relies on it.
func (dd *deduplicator) scanUnsynced(ctx context.Context) error {
	deps := dd.gc.deps
	before := deps.Blobs.Cutoff(time.Now())
	duplicates := map[digest.Digest]time.Time{}
	for _, d := range deps.Blobs.Unsynced() {
		size, _ := deps.Blobs.Stat(d) // 0 if it is gone
		if at, ok := deps.Layers.Committed(d); ok && size >= contentstore.MinSize && !dd.kept[d] {
			duplicates[d] = at
		}
	}
	return dd.drop(ctx, duplicates, before, func(u *storedImage) bool { return deps.Clients.IsPulling(u.root) })
}

// scan drops the copies that have been duplicates, and unused, for StorageConfig.Settle.
func (dd *deduplicator) scan(ctx context.Context) error {
	deps := dd.gc.deps
	before := deps.Blobs.Cutoff(time.Now().Add(-deps.PinState.Cfg.Settle))
	duplicates, err := dd.dropper.Duplicates()
	if err != nil {
		return err
	}
	maps.DeleteFunc(duplicates, func(d digest.Digest, committed time.Time) bool {
		return dd.kept[d] || deps.Layers.IsKept(d) || committed.After(before) || !deps.Blobs.IsIdle(d, before)
	})
	return dd.drop(ctx, duplicates, before, dd.mayBeUnpacking)
}

// drop deletes the node's copies of the given duplicates, which map to the time at which containerd stored them. It
// keeps those that anything but a cached image needs, those that were used after the time before, and those of an image
// for which isBusy is true.
func (dd *deduplicator) drop(
	ctx context.Context, duplicates map[digest.Digest]time.Time, before time.Time, isBusy func(*storedImage) bool,
) error {
	if len(duplicates) == 0 {
		return nil
	}
	deps := dd.gc.deps
	s := newLiveSet()
	s.brief = true
	if err := dd.gc.markLive(ctx, s, Sweep{DryRun: true}, func(api.CollectedItem) {}); err != nil {
		return err
	}
	err := dd.dropper.Drop(ctx, dd.choose(s, duplicates, isBusy), before)
	for _, u := range s.images {
		// A pinned image needs the node's own copies. But a platform that was pulled after the image was pinned may
		// have layers that only containerd stores, so copy those back.
		if u.reason == pinnedImage && u.infohash == "" {
			err = errors.Join(err, deps.Pinner.restoreLayers(ctx, u.root))
		}
	}
	return err
}

// choose returns the duplicates that can be dropped now, each with the manifests that list it.
func (dd *deduplicator) choose(
	s *liveSet, duplicates map[digest.Digest]time.Time, isBusy func(*storedImage) bool,
) map[digest.Digest][]digest.Digest {
	isDuplicate := func(d digest.Digest) bool { return !duplicates[d].IsZero() }
	chosen, waiting := map[digest.Digest][]digest.Digest{}, map[digest.Digest]bool{}
	for _, u := range s.images {
		if u.reason != upstreamImage || !slices.ContainsFunc(u.files, isDuplicate) {
			continue
		}
		busy := isBusy(u)
		for _, d := range dd.manifestsOf(u.root) {
			for _, l := range dd.document(d).Layers {
				chosen[l.Digest] = append(chosen[l.Digest], d)
				waiting[l.Digest] = waiting[l.Digest] || busy
			}
		}
	}
	owned := s.withoutCache().needed()
	for d := range duplicates {
		dd.kept[d] = owned[d] || chosen[d] == nil
	}
	maps.DeleteFunc(chosen, func(d digest.Digest, _ []digest.Digest) bool {
		return !isDuplicate(d) || owned[d] || waiting[d] || s.leased[d]
	})
	return chosen
}

// mayBeUnpacking reports whether containerd may still be pulling u. It can discard the layers once it has unpacked
// them, so the node should keep its copies until then. The pull is assumed to last for StorageConfig.Settle after
// containerd stored the last blob, and as long again for each GB of the image. If that is too short, the node only has
// to copy the layer back.
func (dd *deduplicator) mayBeUnpacking(u *storedImage) bool {
	deps := dd.gc.deps
	wait := deps.PinState.Cfg.Settle.Seconds() * (1 + float64(u.size)/1e9)
	return deps.Clients.IsPulling(u.root) || slices.ContainsFunc(u.files, func(d digest.Digest) bool {
		at, ok := deps.Layers.Committed(d)
		return ok && time.Since(at).Seconds() < wait
	})
}

// manifestsOf returns root and, if it is an index, the manifests that it lists.
func (dd *deduplicator) manifestsOf(root digest.Digest) []digest.Digest {
	all := []digest.Digest{root}
	for _, m := range dd.document(root).Manifests {
		all = append(all, m.Digest)
	}
	return all
}

// document parses the manifest or index d. The result is empty unless both containerd and the node have d.
func (dd *deduplicator) document(d digest.Digest) image.Document {
	if _, ok := dd.gc.deps.Layers.Committed(d); !ok {
		return image.Document{}
	}
	b, err := dd.gc.deps.Content.ReadBlob(d, image.MaxManifest)
	if err != nil {
		return image.Document{}
	}
	doc, err := image.Parse("", b)
	if err != nil {
		return image.Document{}
	}
	return *doc
}

// withoutCache returns s without the images that are merely cached from other registries. The node needs its own copy
// of everything else.
func (s *liveSet) withoutCache() *liveSet {
	rest := *s
	rest.images = slices.DeleteFunc(slices.Clone(s.images), func(u *storedImage) bool { return u.reason == upstreamImage })
	return &rest
}

// restoreLayers makes sure that the node has its own copy of each cached layer of image root, synced to the disk. It
// copies back the layers that only containerd stores.
func (pn *Pinner) restoreLayers(ctx context.Context, root digest.Digest) error {
	if !pn.deps.Layers.IsEnabled() && len(pn.deps.Blobs.Unsynced()) == 0 {
		return api.SpaceError(pn.deps.Blobs.Sync()) // there is nothing to copy, but a sync may still be running
	}
	var files []digest.Digest
	if err := pn.WalkBlobs(root, func(d digest.Digest, _ int64) { files = append(files, d) }); err != nil {
		return err
	}
	for _, d := range files {
		if err := pn.deps.Layers.Restore(ctx, d); err != nil {
			return fmt.Errorf("copying a layer from containerd's store: %w", api.SpaceError(err))
		}
	}
	return api.SpaceError(pn.deps.Blobs.Sync(files...))
}
