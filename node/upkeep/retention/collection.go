package retention

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// A collection has four steps. After a crash in any of them, the next collection finishes the work.
//
//  1. The local registry drops unused links and, on request, untagged manifests (registry.Keeper).
//  2. Images are evicted: the record is deleted first, and then seeding and announcing stop. On a gateway, the
//     registry then drops the untagged pushes that were evicted.
//  3. Unused files and abandoned downloads are deleted (blobs.Store.Collect).
//  4. The torrents of deleted content are forgotten.
//
// A collection marks all files in use (see liveSet) before it deletes the first one. A file may be added or used after
// the marking. The blob store tracks such uses, and checks for them before each deletion.

// partialGrace is how long an abandoned download is kept.
const partialGrace = 7 * 24 * time.Hour

// collection is one run of the garbage collector.
type collection struct {
	gc         *Collector
	req        api.CollectRequest
	began      time.Time
	grace      time.Duration
	wantBytes  int64     // bytes to free for a write that does not fit; 0 if no write is waiting
	usedBefore time.Time // if set, images that were used at or after this time are not evicted
	// isUrgent allows evicting images that were used within StorageConfig.Settle. It is set when waiting would cost
	// more, for example because the kubelet may evict pods from a full disk.
	isUrgent bool
	// forCache is set if the space is needed only to cache upstream content. Replaced releases are then not evicted.
	forCache bool
	res      api.Collected
	trimmed  map[digest.Digest]bool // the files that trimmed images had before they were trimmed
	tags     pulled.TagIndex        // the cached upstream tags; nil until the first upstream image is evicted
}

// Collect deletes unused files, and evicts images if the disk usage is over its limits.
func (gc *Collector) Collect(
	ctx context.Context, req api.CollectRequest, report func(api.Progress),
) (api.Collected, error) {
	c := &collection{gc: gc, req: req, grace: gc.deps.PinState.Cfg.Grace}
	if req.Grace != nil {
		if *req.Grace < 0 {
			return api.Collected{}, fmt.Errorf("%w: the grace period must not be negative", api.ErrBadRequest)
		}
		c.grace = *req.Grace
	}
	if req.To != nil && *req.To < 0 {
		return api.Collected{}, fmt.Errorf("%w: the number of bytes must not be negative", api.ErrBadRequest)
	}
	err := c.runExclusive(ctx, transfers.Reporter(report))
	return c.res, err
}

// Discard deletes those of the given files that nothing needs, without a grace period.
func (gc *Collector) Discard(ctx context.Context, files []digest.Digest) error {
	done, err := gc.disk.lock(ctx)
	if err != nil {
		return err
	}
	defer done()
	before := gc.deps.Blobs.Cutoff(time.Now())
	s, err := gc.briefLiveSet(ctx)
	if err != nil {
		return err
	}
	needed := s.needed()
	stays := func(d digest.Digest) bool { return needed[d] || s.leased[d] || !slices.Contains(files, d) }
	return gc.deps.Blobs.Collect(before, false, stays, func(_ digest.Digest, size int64) { gc.disk.collected.Add(size) })
}

// runExclusive waits for other collections and removals, runs c and updates the statistics.
func (c *collection) runExclusive(ctx context.Context, report func(api.Progress)) error {
	st := c.gc.disk
	done, err := st.lock(ctx)
	if err != nil {
		return err
	}
	defer done()
	c.began = time.Now()
	err = c.run(ctx, report)
	u := c.gc.deps.Blobs.Usage()
	c.res.DryRun, c.res.Used, c.res.Quota = c.req.DryRun, u.Used(), u.Quota
	c.res.Seconds = time.Since(c.began).Seconds()
	if c.res.Items == nil {
		c.res.Items = []api.CollectedItem{}
	}
	if c.req.DryRun {
		c.res.Used = max(c.res.Used-c.res.Freed, 0)
		return err
	}
	st.runs.Add(1)
	st.collected.Add(c.res.Freed)
	st.evicted.Add(int64(c.res.Images))
	st.mu.Lock()
	st.lastRun = c.gc.deps.Clock.Now().UTC()
	st.mu.Unlock()
	if c.res.Freed > 0 || err != nil {
		c.gc.log.Info("removed unneeded files",
			"images", c.res.Images, "files", c.res.Files, "bytes", c.res.Freed,
			"elapsed", time.Since(c.began), "err", err)
	}
	return err
}

func (c *collection) add(i api.CollectedItem) { c.res.Items = append(c.res.Items, i) }

func (c *collection) run(ctx context.Context, report func(api.Progress)) error {
	report(api.Progress{Step: "look"})
	// Blobs.Cutoff moves a time back to the start of the oldest lease. Ask for it before marking. The files that an
	// import has leased now then stay, even if the lease ends before files are deleted.
	began := c.gc.deps.Blobs.Cutoff(c.began)
	before := c.gc.deps.Blobs.Cutoff(c.cutoff(c.grace))
	sweep := Sweep{Before: before, DryRun: c.req.DryRun, Untagged: c.req.Untagged || c.gc.deps.PinState.Cfg.Untagged}
	s := newLiveSet()
	if err := c.gc.buildLiveSet(ctx, s, sweep, c.add); err != nil {
		return err
	}
	if err := c.gc.confirm(s); err != nil {
		return err
	}
	if err := c.giveUpDamaged(s, began); err != nil {
		return err
	}
	c.dropStale(s)
	c.dropEmpty(ctx, s, began)
	target, overLimit := c.target(c.gc.deps.Blobs.Usage().Quota / lowWater)
	// Space is short, so unused files get no grace period. Deleting them may spare an image from eviction.
	if overLimit {
		before = began
		if err := c.makeRoom(ctx, s, before, target); err != nil {
			return err
		}
	}
	needed := s.needed()
	maps.Copy(needed, s.leased)
	report(api.Progress{Step: "remove"})
	file := func(kind, why string) func(d digest.Digest, size int64) {
		return func(d digest.Digest, size int64) {
			c.res.Files++
			c.res.Freed += size
			c.add(api.CollectedItem{Kind: kind, Digest: d.String(), Bytes: size, Why: why})
			report(api.Progress{Step: "remove", Done: c.res.Freed})
		}
	}
	went := file("file", "nothing needs it")
	err := c.gc.deps.Blobs.Collect(before, c.req.DryRun, func(d digest.Digest) bool {
		if size, err := c.gc.deps.Blobs.Stat(d); err == nil && !needed[d] {
			c.res.Recent += size
		}
		return needed[d]
	}, func(d digest.Digest, size int64) {
		c.res.Recent -= size
		went(d, size)
		c.linkTrimmed(d, size)
	})
	left := c.cutoff(partialGrace)
	if overLimit || c.req.Grace != nil {
		left = before
	}
	err = errors.Join(err, c.gc.deps.Blobs.CollectPartials(left, c.req.DryRun, file("download", "it was abandoned")))
	if overLimit || c.req.Grace != nil { // otherwise the registry expires uploads itself
		upload := file("upload", "it was abandoned")
		gone := func(_ string, size int64) { upload("", size) }
		err = errors.Join(err, c.gc.deps.Blobs.CollectUploads(c.uploadCutoff(before), c.req.DryRun, gone))
	}
	if c.req.DryRun {
		return api.SpaceError(err)
	}
	linked := maps.Clone(needed)
	maps.Copy(linked, c.trimmed)
	err = errors.Join(err, c.gc.deps.Layers.Prune(linked))
	return api.SpaceError(errors.Join(err, c.gc.pruneTorrents(needed, c.began), c.gc.deps.LocalImages.PruneNames()))
}

// cutoff returns the time d before the collection began. Unless the request sets a grace period, it allows for clock
// skew, so that a clock that jumps ahead expires nothing.
func (c *collection) cutoff(d time.Duration) time.Time {
	if c.req.Grace == nil {
		d += c.gc.deps.Clock.Skew()
	}
	return c.began.Add(-d)
}

// uploadCutoff returns the time since which an unfinished upload must have been idle to be deleted. before is the
// corresponding cutoff for unused files. Unless the request sets a grace period, the result is earlier than that by
// StorageConfig.Settle, because an active upload is idle between chunks.
func (c *collection) uploadCutoff(before time.Time) time.Time {
	if c.req.Grace != nil {
		return before
	}
	return before.Add(-c.gc.deps.PinState.Cfg.Settle)
}

// target returns the disk usage that garbage collection should reach, and whether that is below the current usage. If
// the quota is exceeded or a write is waiting, the target is another slack bytes lower, so that the next write does not
// need a collection too.
func (c *collection) target(slack int64) (bytes int64, overLimit bool) {
	u := c.gc.deps.Blobs.Usage()
	bytes = c.limit(u, slack)
	if c.req.To != nil {
		bytes = min(bytes, *c.req.To)
	}
	return max(bytes, 0), bytes < u.Used()
}

// limit is the part of target that the quota, the disk and a waiting write require. It may be negative.
func (c *collection) limit(u blobs.Usage, slack int64) (bytes int64) {
	used := u.Used()
	bytes = used
	if u.Quota > 0 && used > u.Quota {
		bytes = min(bytes, u.Quota-slack)
	}
	bytes = min(bytes, used-diskShortfall(u, 0))
	if c.wantBytes > 0 {
		bytes = min(bytes, used-c.wantBytes-slack)
	}
	return bytes
}

// giveUpDamaged decides whether the replaced releases that have lost files (s.damaged) must be deleted for space. They
// stay if evicting ordinary images frees enough. Otherwise it moves them to s.stale, which dropStale deletes, so that
// they go before any intact replaced release.
//
// They also stay if the space is only for cached content, if one of them is being repaired, or if the waiting write
// would not fit even after all evictions.
func (c *collection) giveUpDamaged(s *liveSet, before time.Time) error {
	limit, overLimit := c.target(0)
	// A damaged release is in use while it is being repaired.
	isInUse := func(rec store.Held) bool { return !c.gc.deps.Blobs.IsIdle(rec.Root.Digest, c.began) }
	if len(s.damaged) == 0 || !overLimit || c.forCache || slices.ContainsFunc(s.damaged, isInUse) {
		return nil
	}
	p, err := c.newPlan(s, before)
	if err != nil {
		return err
	}
	pins, neverInUse := c.gc.deps.PinState, func(*storedImage) bool { return false }
	set := pins.wanted.Load()
	cached, replaced := set.splitReplaced(s.images)
	p.choose(cached, limit, neverInUse)
	if p.used <= limit {
		return nil
	}
	p.choose(replaced, limit, neverInUse)
	p.remove(&storedImage{files: slices.Collect(maps.Keys(s.remains))})
	if c.wantBytes > 0 && p.used > limit {
		return nil // the write is refused anyway
	}
	if !c.req.DryRun {
		for _, rec := range s.damaged {
			c.gc.log.Warn("evicted a damaged replaced release for lack of space", "digest", rec.Root.Digest)
			pins.recordEviction(set, rec.Root.Digest)
		}
	}
	c.res.Images += len(s.damaged)
	s.stale, s.damaged, s.remains = append(s.stale, s.damaged...), nil, nil
	return nil
}

// dropStale deletes the records of images that have lost files and are not exempt from eviction. They can be fetched
// again.
func (c *collection) dropStale(s *liveSet) {
	for _, rec := range s.stale {
		if !c.gc.deps.Blobs.IsIdle(rec.Root.Digest, c.began) {
			continue // the image is being added right now
		}
		c.add(api.CollectedItem{Kind: "image", Digest: rec.Root.Digest.String(), Why: "it is incomplete"})
		if c.req.DryRun {
			continue
		}
		if err := c.gc.deps.Store.DeleteHeld(rec.Infohash); err != nil {
			c.gc.log.Warn("cannot remove the record of an incomplete image", "digest", rec.Root.Digest, "err", err)
		} else if ih, err := metainfo.ParseInfohash(rec.Infohash); err == nil {
			c.gc.deps.Inventory.SetLost(ih, false)
		}
	}
}

// pruneTorrents deletes the torrents of layers and images that are no longer stored, and stops seeding and announcing
// them. It keeps a torrent whose blob is in needed or was used after idleSince.
func (gc *Collector) pruneTorrents(needed map[digest.Digest]bool, idleSince time.Time) error {
	all, err := gc.deps.Store.AllTorrents()
	if err != nil {
		return err
	}
	var going []store.Torrent
	for _, t := range all {
		ih, err := metainfo.ParseInfohash(t.Infohash)
		if err != nil || needed[t.Digest] || !gc.deps.Blobs.IsIdle(t.Digest, idleSince) {
			continue
		}
		if _, held := gc.deps.Inventory.Get(ih); held {
			continue
		}
		if _, err := gc.deps.Blobs.Stat(t.Digest); err == nil {
			continue // the blob still exists; leave it to a later collection
		}
		going = append(going, t)
		if t.Kind == store.LayerTorrent {
			gc.deps.Net.StopProvide(peers.BlobKey(t.Digest))
		}
		gc.deps.Swarm.Unseed(ih)
	}
	if err := gc.deps.Store.DeleteTorrents(going...); err != nil {
		return fmt.Errorf("forgetting torrents: %w", err)
	}
	return nil
}
