package retention

import (
	"context"
	"maps"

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

// Kept returns, for each followed author, how many images the follow rules want and which are missing. It uses no
// network.
func (pn *Pinner) Kept(ctx context.Context) (_ map[ledger.AuthorID]KeptImages, err error) {
	if set := pn.deps.PinState.wanted.Load(); set.authors == nil || set.isStale.Load() {
		err = pn.refreshWanted(ctx) // set.authors is nil until the set is first computed, as on an offline node
	}
	all := map[ledger.AuthorID]KeptImages{}
	pn.withTally(ctx, func(t *keptTally) {
		for _, author := range pn.FollowedAuthors() {
			all[author] = t.images[author]
		}
	})
	return all, err
}

// KeptBytes returns the size of the files that follow rules keep, including the earlier images of moved tags. A file
// counts once for each author who uses it, and once in total. Call [Pinner.Kept] first, which updates the images.
func (pn *Pinner) KeptBytes() (byAuthor map[ledger.AuthorID]int64, total int64) {
	pn.withTally(context.Background(), func(t *keptTally) { byAuthor, total = maps.Clone(t.bytes), t.total })
	return byAuthor, total
}

// KeptReleases returns the current releases of other authors that a rule or pin keeps, as AUTHOR/REPO:TAG.
func (pn *Pinner) KeptReleases(ctx context.Context) (names []string, _ error) {
	reasons, err := pn.reasonsByAuthor()
	if err != nil {
		return nil, err
	}
	delete(reasons, pn.deps.Me) // the user's own releases are kept without a rule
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

// keptReleases returns the current releases in f that a follow rule keeps, or whose image the user pinned explicitly. A
// rule counts only for the tags that it selects. It does not count for other tags of the same image, because the
// followed tag may move to another image. Referrers are listed only for repositories that contain nothing else.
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

// TagsIn returns the tags under which author has ever released each image of repo. It answers from memory, so ok is
// false unless the node follows the author or pins one of her images.
func (pn *Pinner) TagsIn(ctx context.Context, author ledger.AuthorID, repo string) (_ map[metainfo.Infohash][]string, ok bool) {
	if !pn.releases.isCached(author) {
		return nil, false
	}
	tags := map[metainfo.Infohash][]string{}
	err := pn.releases.withIndex(ctx, author, func(log *releaseIndex) {
		for _, i := range log.byRepo[repo] {
			r := log.releases[i]
			tags[r.infohash] = append(tags[r.infohash], r.tag)
		}
	})
	return tags, err == nil
}
