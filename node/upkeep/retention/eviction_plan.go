package retention

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/store/blobs"
)

// evictionPlan computes how much space the eviction of images would free.
type evictionPlan struct {
	sizes    map[digest.Digest]int64  // sizes of the stored files
	refCount map[digest.Digest]int    // number of references to each file
	isIdle   func(digest.Digest) bool // whether a file is unleased and was not used recently
	used     int64                    // disk usage after the planned evictions
	frees    map[*storedImage]int64   // the chosen images, and the bytes that each frees

	// small is the total size of the small blobs, such as manifests and configs, and reserve is the space for them.
	// While small is below reserve, a chosen upstream image is only trimmed: it loses its large blobs, and keeps the
	// small ones.
	small, reserve int64
	trimmed        map[*storedImage]bool
}

// newPlan returns an eviction plan with no images chosen yet. Its initial disk usage excludes the files that garbage
// collection deletes anyway: those that are not in s and have been idle since the time before.
func (c *collection) newPlan(s *liveSet, before time.Time) (*evictionPlan, error) {
	store := c.gc.deps.Blobs
	p := &evictionPlan{
		sizes:    map[digest.Digest]int64{},
		refCount: map[digest.Digest]int{},
		isIdle:   func(d digest.Digest) bool { return store.IsIdle(d, before) },
		frees:    map[*storedImage]int64{},
		trimmed:  map[*storedImage]bool{},
		used:     store.Usage().Used(),
	}
	if c.req.To == nil {
		p.reserve = store.Usage().SmallReserve * 3 / 4 // leave a quarter for the small blobs of new images
	}
	for _, set := range []map[digest.Digest]bool{s.registry, s.loose, s.leased, s.remains} {
		for d := range set {
			p.refCount[d]++
		}
	}
	for _, u := range s.images {
		for _, d := range u.files {
			p.refCount[d]++
		}
	}
	err := store.Walk(func(d digest.Digest, size int64) error {
		p.sizes[d] = size
		if p.refCount[d] == 0 && p.isIdle(d) {
			p.used -= size
		} else if !p.isLarge(d) {
			p.small += size
		}
		return nil
	})
	return p, errors.Join(err,
		store.CollectPartials(before, true, func(_ digest.Digest, size int64) { p.used -= size }),
		store.CollectUploads(c.uploadCutoff(before), true, func(_ string, size int64) { p.used -= size }))
}

// choose adds images from the front of queue to the plan until disk usage falls to target bytes, and returns them. It
// skips images that are protected or in use. An image with parents, such as one platform of an index, is chosen only
// once all its parents are, and then directly after the last of them.
func (p *evictionPlan) choose(queue []*storedImage, target int64, inUse func(*storedImage) bool) (out []*storedImage) {
	stays := func(u *storedImage) bool {
		_, chosen := p.frees[u]
		return !chosen
	}
	var take func(u *storedImage)
	take = func(u *storedImage) {
		if !stays(u) || u.isProtected() || slices.ContainsFunc(u.parents, stays) || inUse(u) {
			return
		}
		p.remove(u)
		out = append(out, u)
		for _, child := range u.children {
			take(child)
		}
	}
	for _, u := range queue {
		if p.used <= target {
			break
		}
		take(u)
	}
	return out
}

func (p *evictionPlan) remove(u *storedImage) {
	p.trimmed[u] = u.reason == upstreamImage && u.infohash == "" && p.small < p.reserve
	var freed int64
	for _, d := range u.files {
		if p.trimmed[u] && !p.isLarge(d) {
			continue
		}
		p.refCount[d]--
		if p.refCount[d] > 0 || !p.isIdle(d) {
			continue
		}
		freed += p.sizes[d]
		if !p.isLarge(d) {
			p.small -= p.sizes[d]
		}
	}
	p.frees[u] = freed
	p.used -= freed
}

func (p *evictionPlan) isLarge(d digest.Digest) bool { return p.sizes[d] > blobs.MaxSmallBlob }

// evictionQueue returns the images in the order of eviction: by evictionClass, and then the least recently used first.
func evictionQueue(all []*storedImage, keepSeeders int, now time.Time) []*storedImage {
	return slices.SortedStableFunc(slices.Values(all), func(a, b *storedImage) int {
		return cmp.Or(
			cmp.Compare(a.evictionClass(keepSeeders), b.evictionClass(keepSeeders)),
			cmp.Compare(b.idleTime(now), a.idleTime(now)),
			cmp.Compare(b.holders, a.holders),
			cmp.Compare(a.root, b.root),
		)
	})
}

// idleTime returns how long u has been unused. A last use in the future comes from a wrong clock. It counts as equally
// far in the past, so that it cannot protect u until that date.
func (u *storedImage) idleTime(now time.Time) time.Duration { return now.Sub(u.lastUsed).Abs() }

// evictionClass returns u's primary sort key for eviction; lower values are evicted first. It is 0 for images that
// fail validation or fill donated space. It is 2 for images that fewer than keep other nodes have, unless they came
// from a registry. It is 3 for images that containerd stores almost entirely, whose eviction frees little. It is 4
// for a gateway's merges that may be repeated. Otherwise it is 1.
func (u *storedImage) evictionClass(keep int) int {
	switch {
	case u.push != nil && u.push.state == failedMerge:
		return 4
	case u.push != nil:
		return 1
	case u.refused, u.reason == donatedImage:
		return 0
	case keep > 0 && u.reason != upstreamImage && u.holders < keep:
		return 2
	case u.linked > u.size-u.size/10:
		return 3
	}
	return 1
}
