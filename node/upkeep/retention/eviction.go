package retention

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const (
	// lowWater makes eviction free an extra 1/lowWater of the quota. A collection reads all images, so without that
	// margin a full node would run one for each write. The margin is small, because empty space lowers the cache's hit
	// ratio.
	lowWater = 50
	// After a failed attempt to free space, further attempts fail at once for cooldownFactor times as long as it took,
	// and at most for maxCooldown. That bounds the CPU time of a node that can evict nothing.
	cooldownFactor, maxCooldown = 10, 10 * time.Second
)

// makeRoom is evictTo for the images in s, and for a gateway's untagged pushes.
func (c *collection) makeRoom(ctx context.Context, s *liveSet, before time.Time, target int64) error {
	if c.gc.deps.LocalRegistry == nil || len(c.gc.deps.Pinner.deps.Gateway) == 0 {
		return c.evictTo(ctx, s, before, target)
	}
	pushes, err := c.gc.markUntaggedPushes(ctx, s)
	if err != nil {
		return fmt.Errorf("reading the gateway's untagged pushes: %w", err)
	}
	if err := c.evictTo(ctx, s, before, target); err != nil {
		return err
	}
	return c.dropEvictedPushes(ctx, s, pushes)
}

// evictTo evicts images in s until at most target bytes are used. Unreferenced files that have been idle since the
// time before count as already deleted. It evicts nothing if a blocked write needs more space than eviction can
// free.
func (c *collection) evictTo(ctx context.Context, s *liveSet, before time.Time, target int64) error {
	p, err := c.newPlan(s, before)
	if err != nil {
		return err
	}
	if p.used > target {
		c.gc.linkReleasedAttachments(ctx, s.images)
	}
	pins := c.gc.deps.PinState
	set := pins.wanted.Load()
	cached, replaced := set.splitReplaced(evictionQueue(s.images, pins.Cfg.KeepSeeders, c.gc.deps.Clock.Now()))
	inUse := func(u *storedImage) bool { return c.isInUse(s, u, before) }
	cached, waiting := splitWaiting(cached)
	victims := p.choose(cached, target, inUse)
	if !c.forCache {
		victims = append(victims, p.choose(waiting, c.limit(c.gc.deps.Blobs.Usage(), 0), inUse)...)
	}
	if limit, _ := c.target(0); p.used > limit && len(replaced) > 0 && !c.forCache {
		// Evicting the idle images is not enough. Take recently used images next, and replaced releases only after
		// those.
		c.isUrgent = true
		victims = append(victims, p.choose(slices.Concat(cached, replaced), limit, inUse)...)
	}
	if c.wantBytes > 0 && p.used > c.gc.deps.Blobs.Usage().Used()-c.wantBytes {
		return nil
	}
	c.trimmed = map[digest.Digest]bool{}
	evicted := map[*storedImage]bool{}
	stays := func(u *storedImage) bool { return !evicted[u] }
	for _, v := range victims {
		// A pull may have begun since the plan was made.
		if slices.ContainsFunc(v.parents, stays) || c.isInUse(s, v, before) {
			continue
		}
		if v.push != nil {
			v.push.isEvicted = true // dropEvictedPushes removes and reports it
			continue
		}
		name := c.gc.nameOf(ctx, v)
		if p.trimmed[v] {
			evicted[v] = c.trim(v, p)
		} else {
			evicted[v] = c.req.DryRun || c.evict(ctx, v)
		}
		if !evicted[v] || (p.trimmed[v] && p.frees[v] == 0) {
			continue
		}
		if !c.req.DryRun && slices.Contains(replaced, v) {
			c.gc.log.Warn("evicted a replaced release for lack of space", "ref", name, "digest", v.root)
			pins.recordEviction(set, v.root)
		}
		c.res.Images++
		c.add(api.CollectedItem{
			Kind:   "image",
			Name:   name,
			Digest: v.root.String(),
			Bytes:  p.frees[v],
			Why:    c.evictionReason(v),
		})
	}
	s.images = slices.DeleteFunc(s.images, func(u *storedImage) bool { return evicted[u] && !p.trimmed[u] })
	return nil
}

// isInUse reports whether u must not be evicted now. That is so if u was used at or after c.usedBefore, or within
// StorageConfig.Settle unless the collection is urgent. It is also so if u or one of its children is leased. s has only
// the leases that existed when it was built, so the blob store is asked about later leases and uses.
func (c *collection) isInUse(s *liveSet, u *storedImage, before time.Time) bool {
	deps := &c.gc.deps
	if !c.usedBefore.IsZero() && !u.lastUsed.Before(c.usedBefore) {
		return true
	}
	isLeased := func(u *storedImage) bool { return s.leased[u.root] || !deps.Blobs.IsIdle(u.root, before) }
	return (!c.isUrgent && u.idleTime(deps.Clock.Now()) <= deps.PinState.Cfg.Settle) ||
		isLeased(u) || slices.ContainsFunc(u.children, isLeased)
}

// dropEmpty deletes the records of cached upstream images that have no files left, not even their root manifest. Such
// records pile up on a full node, which writes one for each image that it streams to a client without storing it.
func (c *collection) dropEmpty(ctx context.Context, s *liveSet, before time.Time) {
	s.images = slices.DeleteFunc(s.images, func(u *storedImage) bool {
		if c.req.DryRun || u.reason != upstreamImage || len(u.files) > 1 || c.isInUse(s, u, before) {
			return false
		}
		_, err := c.gc.deps.Content.ReadBlob(u.root, image.MaxManifest)
		return api.IsNotFound(err) && c.evict(ctx, u)
	})
}

func (c *collection) evictionReason(u *storedImage) string {
	var parts []string
	if u.refused {
		parts = append(parts, "none of its releases is accepted any more")
	}
	parts = append(parts, u.reason, "last used "+u.lastUsed.UTC().Format(time.RFC3339))
	if u.counted {
		parts = append(parts, fmt.Sprintf("%d others have it", u.holders))
	}
	return strings.Join(parts, ", ")
}

// isWantedAgain reports whether u has been pinned, used or pulled since the collection marked the files in use.
func (c *collection) isWantedAgain(u *storedImage) bool {
	deps := &c.gc.deps
	return deps.PinState.IsPinned(u.root) || deps.PinState.isKept(u.infohash) ||
		deps.LocalImages.LastAccess(u.root, u.lastUsed).After(u.lastUsed) ||
		slices.Contains(deps.Clients.LeasedImages(0), u.root)
}

// trim evicts only the large layers of upstream image u, and reports whether it did. It takes them out of u.files, so
// that the collection deletes the node's copies. u keeps its records and small blobs, and linkTrimmed keeps the layers
// that containerd has available.
func (c *collection) trim(u *storedImage, p *evictionPlan) bool {
	if c.isWantedAgain(u) {
		return false
	}
	for _, d := range u.files {
		c.trimmed[d] = true
	}
	u.files = slices.DeleteFunc(slices.Clone(u.files), p.isLarge)
	return true
}

// linkTrimmed is called for each deleted file d. If d was a layer of a trimmed image and containerd has it, the node
// serves it from containerd's store from now on.
func (c *collection) linkTrimmed(d digest.Digest, size int64) {
	if _, ok := c.gc.deps.Layers.Committed(d); !ok || !c.trimmed[d] || c.req.DryRun {
		return
	}
	if err := c.gc.deps.Layers.Link(d, size); err != nil {
		c.gc.log.Warn("cannot use containerd's copy of an evicted layer", "digest", d, "err", err)
	}
}

// evict removes image u and reports whether it did. After a crash, the next garbage collection finishes the removal.
func (c *collection) evict(ctx context.Context, u *storedImage) bool {
	gc := c.gc
	if c.isWantedAgain(u) {
		return false
	}
	var err error
	if u.infohash == "" {
		err = c.evictUpstream(u)
	} else {
		err = gc.evictLocal(ctx, u)
	}
	if err != nil {
		if !errors.Is(err, errInUse) {
			gc.log.Warn("cannot remove an image to free space", "digest", u.root, "err", err)
		}
		return false
	}
	gc.deps.LocalImages.DeleteAccessTime(u.root)
	return true
}

var errInUse = errors.New("somebody uses it")

func (gc *Collector) evictLocal(ctx context.Context, u *storedImage) error {
	ih, err := metainfo.ParseInfohash(u.infohash)
	if err != nil {
		return err
	}
	hold, ok := gc.deps.Inventory.RemoveIdle(ih, u.lastUsed.Add(time.Nanosecond))
	if !ok {
		return errInUse
	}
	if err := gc.deps.LocalImages.DeleteRecord(hold); err != nil {
		gc.deps.Inventory.Add(ih, hold) // undo RemoveIdle
		return err
	}
	gc.deps.Pinner.ForgetReplica(ih)
	gc.deps.Donor.Forget(ih)
	gc.deps.Seeder.Unseed(ctx, ih, hold)
	return nil
}

// evictUpstream deletes the database records of u, an image pulled from another registry, and of its tags.
func (c *collection) evictUpstream(u *storedImage) error {
	c.indexTags()
	err := kv.MakeRoom(c.gc.deps.Upstream, func(tx kv.Txn) (err error) {
		for _, name := range u.names {
			err = errors.Join(err, c.tags.DeleteImage(tx, name, u.root))
		}
		return err
	})
	for _, name := range u.names {
		c.gc.deps.Pulled.Forget(name, u.root)
	}
	return err
}

// indexTags reads the cached upstream tags into c.tags, once per collection. A tag that is cached later, or cannot be
// read, stays when its image is evicted. That is harmless: the next pull of the tag downloads the image again.
func (c *collection) indexTags() {
	if c.tags != nil {
		return
	}
	err := c.gc.deps.Upstream.View(func(tx kv.Txn) error {
		c.tags = pulled.ReadTagIndex(tx)
		return tx.Err()
	})
	if err != nil {
		c.gc.log.Warn("cannot read the cached tags", "err", err)
	}
}

// reclaimer returns the callback with which the blob store frees space when a write does not fit. With forCache, the
// callback evicts no replaced releases. Its state needs no lock, because the store makes one call at a time.
func (gc *Collector) reclaimer(forCache bool) blobs.MakeRoom {
	var retryAt time.Time
	var failedBytes int64
	return func(ctx context.Context, need int64) {
		if time.Now().Before(retryAt) && need >= failedBytes {
			gc.disk.refused.Add(1)
			return
		}
		c := &collection{gc: gc, grace: gc.deps.PinState.Cfg.Grace, wantBytes: need, forCache: forCache}
		if err := c.runExclusive(ctx, func(api.Progress) {}); err != nil {
			gc.log.Warn("cannot free space", "err", err)
		}
		if c.res.Freed < need {
			gc.disk.refused.Add(1)
			cooldown := min(cooldownFactor*time.Duration(c.res.Seconds*float64(time.Second)), maxCooldown)
			retryAt, failedBytes = time.Now().Add(cooldown), need
		}
	}
}

// Run collects periodically until ctx is done.
func (gc *Collector) Run(ctx context.Context) {
	every := gc.deps.PinState.Cfg.Every
	if every <= 0 {
		return
	}
	for wait := min(every, 5*time.Minute); retry.Sleep(ctx, retry.Jitter(wait, 0.9, 1)); wait = every {
		if _, err := gc.Collect(ctx, api.CollectRequest{}, nil); err != nil && ctx.Err() == nil {
			gc.log.Warn("cannot remove unneeded files", "err", err)
		}
	}
}
