package retention

import (
	"slices"
	"sync/atomic"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// replacedImages returns the replaced releases of one author, oldest first. Each is followed by its referrers, which
// are given its creation time so that they sort together with it. wanted is the result of wantedImages for f.
func replacedImages(f wantedFacts, wanted []wantedImage) (replaced []wantedImage) {
	seen := map[metainfo.Infohash]bool{}
	for _, w := range wanted {
		seen[w.infohash] = seen[w.infohash] || !w.isLent
	}
	bySubject := referrersBySubject(tagHistories(f.releases))
	// Go from new to old, so that an image that was released several times gets the time of its last release.
	for _, r := range slices.Backward(f.releases) {
		i := slices.IndexFunc(f.rules, func(rule followRule) bool {
			return !r.revoked && !seen[r.infohash] && rule.isPattern() && rule.keep == 0 && rule.matches(r.repo, r.tag) &&
				(f.isHere(r, rule.platforms) || f.isLost(r))
		})
		if i < 0 {
			continue
		}
		for _, w := range slices.Backward(f.withReferrers([]wantedImage{{release: r, rule: f.rules[i]}}, bySubject)) {
			if !seen[w.infohash] {
				w.created = r.created
				seen[w.infohash], replaced = true, append(replaced, w)
			}
		}
	}
	slices.Reverse(replaced)
	return replaced
}

// WatchReplaced returns a function that names the author's replaced releases which have been evicted since this call,
// as REPO:TAG@DIGEST.
func (pn *Pinner) WatchReplaced(author ledger.AuthorID) (evicted func() []string) {
	last := pn.deps.PinState.lastEvicted.Load()
	return func() (names []string) {
		for e := last.next.Load(); e != nil; e = e.next.Load() {
			if _, isBack := pn.deps.Inventory.Get(e.infohash); e.author == author && !isBack {
				names = append(names, e.name()+"@"+e.digest.String())
			}
		}
		return names
	}
}

// An evictedRelease is a node in a linked list of the replaced releases that were evicted, oldest first. PinState
// points only to the last node. So earlier nodes stay in memory only while a caller of WatchReplaced can reach them.
type evictedRelease struct {
	release
	next atomic.Pointer[evictedRelease]
}

// recordEviction reports the eviction of the image root to the callers of WatchReplaced, if it is a replaced release in
// set. Referrers are not reported.
func (s *PinState) recordEviction(set *wantedSet, root digest.Digest) {
	for _, w := range set.replaced {
		if w.digest == root && !w.isReferrer {
			e := &evictedRelease{release: w.release}
			s.lastEvicted.Swap(e).next.Store(e)
		}
	}
}

// splitReplaced separates the replaced releases in queue from the other images, and sorts them oldest first.
func (s *wantedSet) splitReplaced(queue []*storedImage) (others, replaced []*storedImage) {
	position := map[string]int{}
	for i, w := range s.replaced {
		position[w.infohash.String()] = i
	}
	for _, u := range queue {
		if _, ok := position[u.infohash]; ok {
			replaced = append(replaced, u)
		} else {
			others = append(others, u)
		}
	}
	slices.SortFunc(replaced, func(a, b *storedImage) int { return position[a.infohash] - position[b.infohash] })
	return others, replaced
}
