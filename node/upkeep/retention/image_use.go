package retention

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
)

// CreditReads updates the last use of the stored images from the blob reads that were logged since the last update.
// Call it before the access times are saved, or they miss those reads.
func (gc *Collector) CreditReads(ctx context.Context) error {
	if gc.deps.Reads.IsEmpty() {
		return nil
	}
	s := newLiveSet()
	s.brief = true
	return gc.markImages(ctx, s)
}

// updateLastUse brings the last use of all stored images up to date.
func (gc *Collector) updateLastUse(all []*storedImage) {
	gc.useMu.Lock()
	defer gc.useMu.Unlock()
	was := make([]time.Time, len(all))
	for i, u := range all {
		u.lastUsed = gc.deps.LocalImages.LastAccess(u.root, u.lastUsed)
		was[i] = u.lastUsed
	}
	creditReads(all, gc.deps.Reads.Drain())
	for i, u := range all {
		if u.lastUsed.After(was[i]) {
			gc.deps.LocalImages.TouchAt(u.root, u.lastUsed)
		}
	}
}

// linkIndexes makes each cached upstream index the parent of its platform manifests that were recorded as images of
// their own. byRoot holds all upstream images.
func linkIndexes(byRoot map[digest.Digest]*storedImage) {
	for _, u := range byRoot {
		for _, d := range u.files {
			if child := byRoot[d]; child != nil && d != u.root {
				u.children, child.parents = append(u.children, child), append(child.parents, u)
			}
		}
	}
}

// maxAttachedBytes limits the total size of the signatures and other artifacts that stay cached together with one
// image. A limit is needed because a registry can attach artifacts of any size.
const maxAttachedBytes = 32 << 20

// linkAttachments makes the cached artifacts that are attached to an image its children, so that they stay as long as
// it does and are evicted with it. It takes the smallest first, up to maxAttachedBytes for each image. attached maps an
// image's digest to the digests of its artifacts.
func linkAttachments(byRoot map[digest.Digest]*storedImage, attached map[digest.Digest][]digest.Digest) {
	for _, root := range slices.Sorted(maps.Keys(attached)) {
		subject := byRoot[root]
		if subject == nil {
			continue
		}
		// An ancestor must not also become a child. Each image in such a cycle would wait for the other to be evicted.
		above := subject.withAncestors()
		var artifacts []*storedImage
		for _, d := range slices.Compact(slices.Sorted(slices.Values(attached[root]))) {
			if u := byRoot[d]; u != nil && !above[u] {
				artifacts = append(artifacts, u)
			}
		}
		slices.SortStableFunc(artifacts, func(a, b *storedImage) int { return cmp.Compare(a.size, b.size) })
		var total int64
		for _, u := range artifacts {
			total += u.size
			if total > maxAttachedBytes {
				break
			}
			subject.children = append(subject.children, u)
			u.parents = append(u.parents, subject)
		}
	}
}

// linkReleasedAttachments is linkAttachments for the fetched releases among all. It reads their entries, so only an
// eviction calls it. The signatures of pins have rules of their own.
func (gc *Collector) linkReleasedAttachments(ctx context.Context, all []*storedImage) {
	byRoot := map[digest.Digest]*storedImage{}
	bySubject := map[string][]digest.Digest{}
	for _, u := range all {
		if u.reason != fetchedImage {
			continue
		}
		byRoot[u.root] = u
		if u.refused || u.size > maxAttachedBytes {
			continue
		}
		for _, r := range gc.releasesOf(ctx, u.infohash) {
			if subject, _, _ := strings.Cut(r.Tag, "."); image.IsBesideTag(r.Tag) {
				bySubject[subject] = append(bySubject[subject], u.root)
			}
		}
	}
	attached := map[digest.Digest][]digest.Digest{}
	for root, u := range byRoot {
		for _, d := range u.files {
			attached[root] = append(attached[root], bySubject[image.ReferrersTag(d)]...)
		}
	}
	linkAttachments(byRoot, attached)
}

// withAncestors returns u, its parents, their parents, and so on.
func (u *storedImage) withAncestors() map[*storedImage]bool {
	all := map[*storedImage]bool{}
	for next := []*storedImage{u}; len(next) > 0; next = next[1:] {
		if v := next[0]; !all[v] {
			all[v] = true
			next = append(next, v.parents...)
		}
	}
	return all
}

// creditReads updates the images' last use from reads, which holds the time at which each blob was last read.
//
// Many images can contain the same blob, such as a base layer. If a read counted for all of them, that layer would keep
// every old build on the disk. So it counts only for the most recently used one, which is enough to keep the layer. A
// use of a child counts for its parent and the reverse, so an index and its manifests age together.
func creditReads(all []*storedImage, reads map[digest.Digest]time.Time) {
	for _, u := range all {
		if len(u.parents) > 0 && u.lastUsed.After(reads[u.root]) {
			reads[u.root] = u.lastUsed
		}
	}
	owners := map[digest.Digest][]*storedImage{}
	for _, u := range all {
		for _, d := range u.files {
			if _, ok := reads[d]; ok && len(u.parents) == 0 {
				owners[d] = append(owners[d], u)
			}
		}
	}
	// Handle the blobs that the fewest images share first, because they show best which image the client pulled.
	bySharing := func(a, b digest.Digest) int {
		return cmp.Or(cmp.Compare(len(owners[a]), len(owners[b])), cmp.Compare(a, b))
	}
	for _, d := range slices.SortedFunc(maps.Keys(owners), bySharing) {
		slices.MaxFunc(owners[d], func(a, b *storedImage) int { return a.lastUsed.Compare(b.lastUsed) }).use(reads[d])
	}
	// latest is keyed by root digest, because one image may be listed twice: as seeded and as an upstream image.
	latest := map[digest.Digest]time.Time{}
	for _, u := range all {
		for _, v := range append([]*storedImage{u}, u.children...) {
			if u.lastUsed.After(latest[v.root]) {
				latest[v.root] = u.lastUsed
			}
		}
	}
	for _, u := range all {
		u.use(latest[u.root])
	}
}

func (u *storedImage) use(at time.Time) {
	if at.After(u.lastUsed) {
		u.lastUsed = at
	}
}
