package retention

import (
	"context"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// FollowsPattern reports whether a rule such as AUTHOR/* exists.
func (pn *Pinner) FollowsPattern() bool {
	for key := range pn.deps.PinState.Pins.allFollowed() {
		if isPattern(key) {
			return true
		}
	}
	return false
}

// KeptImages describes the images of one author that the follow rules want. Signatures count as images.
type KeptImages struct {
	Images  int
	Missing []string // REPO:TAG of those that are not on the disk
}

// Kept returns the images of each followed author. It uses no network.
func (pn *Pinner) Kept(ctx context.Context) (_ map[ledger.AuthorID]KeptImages, err error) {
	set := pn.deps.PinState.wanted.Load()
	wanted := set.images
	if set.authors == nil || set.isStale.Load() { // the first if the node is offline, or has just started
		wanted, err = pn.updateWanted(ctx)
	}
	all := map[ledger.AuthorID]KeptImages{}
	for _, author := range pn.FollowedAuthors() {
		all[author] = KeptImages{}
	}
	seen := map[metainfo.Infohash]ledger.AuthorID{} // an author's images are adjacent
	for _, w := range wanted {
		k, isFollowed := all[w.author]
		if !isFollowed || w.rule.key == "" || seen[w.infohash] == w.author {
			continue
		}
		seen[w.infohash] = w.author
		if k.Images++; !pn.hasPlatforms(ctx, w.infohash, w.platforms) {
			k.Missing = append(k.Missing, w.name())
		}
		all[w.author] = k
	}
	return all, err
}

// KeptBytes returns the size of the files that follow rules keep, including the earlier images of moved tags. A file
// counts once for each author who uses it, and once in total. Call [Pinner.Kept] first, which updates the images.
func (pn *Pinner) KeptBytes() (byAuthor map[ledger.AuthorID]int64, total int64) {
	set := pn.deps.PinState.wanted.Load()
	byAuthor = map[ledger.AuthorID]int64{}
	users := map[digest.Digest][]ledger.AuthorID{}
	for _, w := range slices.Concat(set.images, set.replaced) {
		hold, ok := pn.deps.Inventory.Get(w.infohash)
		if !ok || w.rule.key == "" {
			continue
		}
		for _, b := range hold.Map.Blobs {
			if users[b.Digest] == nil {
				total += b.Size
			}
			if !slices.Contains(users[b.Digest], w.author) {
				users[b.Digest] = append(users[b.Digest], w.author)
				byAuthor[w.author] += b.Size
			}
		}
	}
	return byAuthor, total
}

// KeptReleases returns the current releases of other authors that a rule or pin keeps, as AUTHOR/REPO:TAG.
func (pn *Pinner) KeptReleases(ctx context.Context) (names []string, _ error) {
	reasons, err := pn.reasonsByAuthor()
	if err != nil {
		return nil, err
	}
	delete(reasons, pn.deps.Me) // they need no rule
	for author, f := range reasons {
		if f, err = pn.completeFacts(ctx, author, f); err != nil {
			return nil, err
		}
		for _, r := range keptReleases(f) {
			names = append(names, pn.deps.Catalog.RefOf(author, r.repo, r.tag))
		}
	}
	return compacted(names), nil
}

// keptReleases implements [Pinner.KeptReleases]. A rule for another tag of the same image does not count, because that
// tag may move. Signatures are listed only in repositories without images.
func keptReleases(f wantedFacts) (kept []release) {
	isNamed, isPinned, hasImages := map[string]bool{}, map[digest.Digest]bool{}, map[string]bool{}
	for _, w := range wantedImages(f) {
		switch {
		case w.rule.key != "":
			isNamed[w.name()] = true
		case w.pin != nil && w.pin.Follows == "":
			isPinned[w.digest] = true
		}
	}
	for _, r := range f.releases {
		hasImages[r.repo] = hasImages[r.repo] || !image.IsBesideTag(r.tag)
	}
	for _, h := range tagHistories(f.releases) {
		r := h[0]
		if (isNamed[r.name()] || isPinned[r.digest]) && (!image.IsBesideTag(r.tag) || !hasImages[r.repo]) {
			kept = append(kept, r)
		}
	}
	return kept
}
