package retention

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/internal/mirror"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const (
	// lowWater makes eviction free an extra 1/lowWater of the quota, so that the next fetch need not evict again.
	lowWater = 10
	// reclaimCooldown is the pause after a failed attempt to free disk space. During it, further attempts fail
	// immediately.
	reclaimCooldown = 10 * time.Second
)

// evictTo evicts images in s until at most target bytes are used. Unreferenced files that have been idle since the
// time before count as already deleted. It evicts nothing if overLimit is false, or if a blocked write needs more
// space than eviction can free.
func (c *collection) evictTo(ctx context.Context, s *liveSet, before time.Time, target int64, overLimit bool) error {
	if !overLimit {
		return nil
	}
	p, err := c.newPlan(s, before)
	if err != nil {
		return err
	}
	victims := p.choose(s.images, c.gc.deps.PinState.Cfg.KeepSeeders, c.gc.deps.Clock.Now(), c.evictionCutoff(), target)
	if c.wantBytes > 0 && p.used > c.gc.deps.Blobs.Usage().Used()-c.wantBytes {
		return nil
	}
	for _, v := range victims {
		if !c.req.DryRun && !c.gc.evict(ctx, v, c.evictionCutoff()) {
			continue
		}
		c.res.Images++
		c.add(CollectedItem{
			Kind:   "image",
			Name:   v.name,
			Digest: v.root.String(),
			Bytes:  p.frees[v],
			Why:    c.evictionReason(v),
		})
		s.images = slices.DeleteFunc(s.images, func(u *storedImage) bool { return u == v })
	}
	return nil
}

// evictionCutoff returns the time since which an image must have been unused to be evicted.
func (c *collection) evictionCutoff() time.Time {
	age := max(time.Since(c.gc.deps.Blobs.Oldest()), c.gc.deps.PinState.Cfg.Settle)
	return c.gc.deps.Clock.SafeNow().Add(-age)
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

// evictionPlan computes how much space the eviction of images would free.
type evictionPlan struct {
	sizes    map[digest.Digest]int64 // sizes of the stored files
	refCount map[digest.Digest]int   // number of references to each file
	used     int64                   // disk usage after the planned evictions
	frees    map[*storedImage]int64
}

// newPlan returns an eviction plan with no images chosen yet. Its initial disk usage excludes the files that garbage
// collection deletes anyway: those that are not in s and have been idle since the time before.
func (c *collection) newPlan(s *liveSet, before time.Time) (*evictionPlan, error) {
	p := &evictionPlan{
		sizes:    map[digest.Digest]int64{},
		refCount: map[digest.Digest]int{},
		frees:    map[*storedImage]int64{},
		used:     c.gc.deps.Blobs.Usage().Used(),
	}
	for _, set := range []map[digest.Digest]bool{s.registry, s.loose} {
		for d := range set {
			p.refCount[d]++
		}
	}
	for _, u := range s.images {
		for _, d := range u.files {
			p.refCount[d]++
		}
	}
	err := c.gc.deps.Blobs.Walk(func(d digest.Digest, size int64) error {
		p.sizes[d] = size
		if p.refCount[d] == 0 && c.gc.deps.Blobs.IsIdle(d, before) {
			p.used -= size
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	err = c.gc.deps.Blobs.CollectPartials(before, true, func(_ digest.Digest, size int64) { p.used -= size })
	return p, errors.Join(err, c.gc.deps.Blobs.CollectUploads(c.uploadCutoff(before), true, func(_ string, size int64) {
		p.used -= size
	}))
}

// choose returns the images among units to evict so that disk usage falls to target bytes, least valuable first (by
// evictionClass, then evictionScore). It skips images that are exempt from eviction, or were used after the time
// settled. keep is the desired number of copies on other nodes; images with fewer go last.
func (p *evictionPlan) choose(units []*storedImage, keep int, now, settled time.Time, target int64) []*storedImage {
	var may []*storedImage
	for _, u := range units {
		if !u.isProtected() && u.lastUsed.Before(settled) {
			may = append(may, u)
		}
	}
	slices.SortStableFunc(may, func(a, b *storedImage) int {
		return cmp.Or(
			cmp.Compare(a.evictionClass(keep), b.evictionClass(keep)),
			cmp.Compare(b.evictionScore(now), a.evictionScore(now)),
			cmp.Compare(a.root, b.root),
		)
	})
	var out []*storedImage
	for _, u := range may {
		if p.used <= target {
			break
		}
		freed := int64(0)
		for _, d := range u.files {
			if p.refCount[d]--; p.refCount[d] == 0 {
				freed += p.sizes[d]
			}
		}
		p.frees[u] = freed
		p.used -= freed
		out = append(out, u)
	}
	return out
}

// evictionClass returns u's primary sort key for eviction; lower values are evicted first. It is 0 for images that
// fail validation or fill donated space. It is 2 for images that fewer than keep other nodes have, unless they came
// from a registry. It is 3 for images that containerd stores almost entirely, whose eviction frees little. Otherwise
// it is 1.
func (u *storedImage) evictionClass(keep int) int {
	switch {
	case u.refused, u.reason == donatedImage:
		return 0
	case keep > 0 && u.reason != upstreamImage && u.holders < keep:
		return 2
	case u.linked > u.size-u.size/10:
		return 3
	}
	return 1
}

// evictionScore returns how expendable image u is. The score grows with the time since its last use and with the
// number of copies elsewhere. A registry from which it was pulled counts as one copy.
func (u *storedImage) evictionScore(now time.Time) float64 {
	holders := float64(u.holders)
	if u.reason == upstreamImage {
		holders++
	}
	return math.Max(now.Sub(u.lastUsed).Seconds(), 0) * (1 + holders)
}

// evict removes image u and reports whether it did. It keeps an image that has been pinned, or was used after the time
// settled. After a crash, the next garbage collection finishes the removal.
func (gc *Collector) evict(ctx context.Context, u *storedImage, settled time.Time) bool {
	if gc.deps.PinState.IsPinned(u.root) {
		return false
	}
	var err error
	if u.infohash == "" {
		err = gc.evictUpstream(u, settled)
	} else {
		err = gc.evictLocal(ctx, u, settled)
	}
	if err != nil {
		if !errors.Is(err, errInUse) {
			gc.log.Warn("cannot remove an image to make room", "digest", u.root, "err", err)
		}
		return false
	}
	gc.deps.Seeder.DeleteAccessTime(u.root)
	return true
}

var errInUse = errors.New("somebody uses it")

func (gc *Collector) evictLocal(ctx context.Context, u *storedImage, settled time.Time) error {
	ih, err := metainfo.ParseInfohash(u.infohash)
	if err != nil {
		return err
	}
	hold, ok := gc.deps.Inventory.RemoveIdle(ih, settled)
	if !ok {
		return errInUse
	}
	if err := gc.deps.Seeder.DeleteRecord(hold); err != nil {
		gc.deps.Inventory.Add(ih, hold) // undo RemoveIdle
		return err
	}
	gc.deps.Pinner.ForgetReplica(ih)
	gc.deps.Donor.Forget(ih)
	if gc.deps.Net != nil && gc.deps.Swarm != nil {
		gc.deps.Seeder.Unseed(ctx, ih, hold)
	}
	return nil
}

// evictUpstream deletes the database records of u, an image pulled from another registry, and of its tags. It returns
// errInUse if u has been used since the time settled.
func (gc *Collector) evictUpstream(u *storedImage, settled time.Time) error {
	if !gc.deps.Seeder.LastAccess(u.root, time.Time{}).Before(settled) {
		return errInUse
	}
	err := kv.MakeRoom(gc.deps.Upstream, func(tx kv.Txn) error {
		var keys []string
		for _, name := range u.names {
			keys = append(keys, mirror.ImageKey+name+"@"+u.root.String())
			keys = append(keys, mirror.TagKeysOf(tx, name, u.root)...)
		}
		if err := tx.Err(); err != nil {
			return err
		}
		for _, key := range keys {
			if err := tx.Delete(key); err != nil {
				return err
			}
		}
		return nil
	})
	if err == nil {
		gc.deps.Grants.Invalidate()
	}
	return err
}

// reclaim tries to free need bytes of disk space. The blob store calls it, as its blobs.MakeRoom callback, when a
// write does not fit.
func (gc *Collector) reclaim(ctx context.Context, need int64) {
	st := gc.disk
	st.mu.Lock()
	failedRecently := time.Since(st.reclaimFailedAt) < reclaimCooldown && need >= st.reclaimFailedBytes
	st.mu.Unlock()
	if failedRecently {
		st.refused.Add(1)
		return
	}
	c := &collection{gc: gc, grace: gc.deps.PinState.Cfg.Grace, wantBytes: need}
	if err := c.runExclusive(ctx, func(transfers.Progress) {}); err != nil {
		gc.log.Warn("cannot make room", "err", err)
	}
	if c.res.Freed < need {
		st.refused.Add(1)
		st.mu.Lock()
		st.reclaimFailedAt, st.reclaimFailedBytes = time.Now(), need
		st.mu.Unlock()
	}
}

// runGC collects periodically until ctx is done.
func (gc *Collector) runGC(ctx context.Context) {
	every := gc.deps.PinState.Cfg.Every
	if every <= 0 {
		return
	}
	for wait := min(every, 5*time.Minute); retry.Sleep(ctx, retry.Jitter(wait, 0.9, 1)); wait = every {
		if _, err := gc.Collect(ctx, CollectRequest{}, nil); err != nil && ctx.Err() == nil {
			gc.log.Warn("cannot remove unneeded files", "err", err)
		}
	}
}
