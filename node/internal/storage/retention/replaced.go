package retention

import (
	"slices"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// replacedImages returns the replaced releases of one author, oldest first. Each is followed by its referrers, which
// have its time. Spare referrers come before all of them. wanted is the result of wantedImages.
func replacedImages(f wantedFacts, wanted []wantedImage) (replaced []wantedImage) {
	seen := map[metainfo.Infohash]bool{}
	for _, w := range wanted {
		seen[w.infohash] = seen[w.infohash] || !w.isLent
	}
	tags := tagHistories(f.releases)
	bySubject := referrersBySubject(tags)
	for _, r := range slices.Backward(f.releases) { // an image is as old as its last release
		i := slices.IndexFunc(f.rules, func(rule followRule) bool {
			return !r.revoked && !seen[r.infohash] && rule.isPattern() && rule.keep == 0 && rule.matches(r.repo, r.tag) &&
				(f.isHere(r, rule.platforms) || f.lost[r.infohash])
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
	_, spare := f.detachedReferrers(tags)
	for _, w := range spare {
		if !seen[w.infohash] {
			w.created = time.Time{}
			seen[w.infohash], replaced = true, append(replaced, w)
		}
	}
	slices.Reverse(replaced)
	return replaced
}

// WatchReplaced returns a function that names the author's replaced releases which have been evicted since this call,
// as REPO:TAG@DIGEST.
func (pn *Pinner) WatchReplaced(author ledger.AuthorID) (evicted func() []string) {
	isGone := func(w wantedImage) bool {
		_, ok := pn.deps.Inventory.Get(w.infohash)
		return !ok
	}
	watched := slices.DeleteFunc(slices.Clone(pn.deps.PinState.wanted.Load().replaced), func(w wantedImage) bool {
		return w.author != author || w.isReferrer || isGone(w)
	})
	return func() (names []string) {
		for _, w := range watched {
			if isGone(w) {
				names = append(names, w.name()+"@"+w.digest.String())
			}
		}
		return names
	}
}

// splitReplaced separates the replaced releases in queue from the other images, and sorts them oldest first.
func (s *PinState) splitReplaced(queue []*storedImage) (others, replaced []*storedImage) {
	position := map[string]int{}
	for i, w := range s.wanted.Load().replaced {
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
