package retention

import (
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// A release is the part of a log entry that decides whether its image is kept.
type release struct {
	author    ledger.AuthorID
	entry     uint64 // its index in the log
	repo, tag string
	digest    digest.Digest
	infohash  metainfo.Infohash
	size      int64
	created   time.Time
	revoked   bool
}

func (r release) name() string { return r.repo + ":" + r.tag }

// link returns the magnet link by which the node fetches r.
func (r release) link() string {
	link := metainfo.Magnet{Infohash: r.infohash, Author: string(r.author)}
	if r.tag != "" {
		link.Name, link.Size = r.name(), r.size
	}
	return link.String()
}

type repoTag struct{ repo, tag string }

func (r release) repoTag() repoTag { return repoTag{r.repo, r.tag} }

// wantedFacts are all that decides which of one author's images the node should have: her releases, the follow rules,
// pins and replicas, and the state of the disk.
type wantedFacts struct {
	releases []release // the author's log or an excerpt, oldest first
	rules    []followRule
	named    []wantedImage // the images that pins and replicas name directly, without a rule
	lendable int64         // unused bytes of the space that is lent to peers

	isHere     func(release, platforms) bool
	isRemoved  func(release) bool                       // whether the user removed the image
	blobsOf    func(release) []digest.Digest            // the image's blobs; nil until it is stored
	isLost     func(release) bool                       // whether the image was complete, and has lost a file
	imagesWith func(blob digest.Digest) []digest.Digest // the stored images that contain blob
}

// A wantedImage is an image that the node should have, for one reason. An image may be wanted several times.
type wantedImage struct {
	release
	platforms platforms

	// Exactly one of rule, pin and isLent is set, and says why the image is wanted.
	rule   followRule
	pin    *pinRecord
	isLent bool // the image is a replica, which is fetched but not protected from eviction

	isReferrer bool // the rule, pin or replica is for the image's subject, not for the image itself
}

// needsNoPin reports whether w is protected from eviction without a pin of its own, because a follow rule wants it or
// it is a referrer of a pinned image.
func (w wantedImage) needsNoPin() bool { return w.rule.key != "" || (w.pin != nil && w.isReferrer) }

// wantedImages returns the images that the pins, follow rules and replicas of one author name, and their referrers.
func wantedImages(f wantedFacts) []wantedImage {
	tags := tagHistories(f.releases)
	wanted := slices.Clone(f.named)
	for _, rule := range f.rules {
		selected := f.selectReleases(rule, tags)
		wanted = slices.Grow(wanted, len(selected))
		for _, r := range selected {
			wanted = append(wanted, wantedImage{release: r, platforms: rule.platforms, rule: rule})
		}
	}
	return f.withReferrers(append(wanted, f.detachedReferrers(tags)...), referrersBySubject(tags))
}

// A tagHistory holds the releases of one tag, newest first.
type tagHistory []release

// tagHistories returns the tags whose current release is not revoked. The one that was released last comes first.
func tagHistories(releases []release) (tags []tagHistory) {
	position := map[repoTag]int{}
	for n, r := range slices.Backward(releases) {
		if i, ok := position[r.repoTag()]; ok {
			tags[i] = append(tags[i], r)
		} else {
			position[r.repoTag()], tags = len(tags), append(tags, slices.Clip(releases[n:n+1]))
		}
	}
	return slices.DeleteFunc(tags, func(h tagHistory) bool { return h[0].revoked })
}

// selectReleases returns the releases that rule keeps. tags must be sorted with the most recently released first. If
// the rule keeps only the newest N tags, an older tag that is stored stays until N newer ones are stored. So the node
// does not give up an image before its successor has arrived.
func (f wantedFacts) selectReleases(rule followRule, tags []tagHistory) (kept []release) {
	// These count, by repository, the newer tags that match the rule, and how many of them are stored.
	newer, newerHere := map[string]int{}, map[string]int{}
	for _, h := range tags {
		repo, tag := h[0].repo, h[0].tag
		isLimited := rule.keep > 0 && tag != image.DefaultTag
		if !rule.matches(repo, tag) || (isLimited && newerHere[repo] >= rule.keep) {
			continue
		}
		missing, here := f.imagesOf(h, rule.platforms)
		// A rule that is not a pattern wants only its newest release. The previous image need not be wanted meanwhile,
		// because it stays pinned until the new one is complete.
		if !rule.isPattern() {
			return h[:min(1, len(missing)+len(here))]
		}
		if !isLimited || newer[repo] < rule.keep {
			kept = append(kept, missing...)
		}
		kept = append(kept, here...)
		if isLimited {
			newer[repo]++
			newerHere[repo] += len(here)
		}
	}
	return kept
}

// imagesOf returns the releases to keep for one tag. missing holds its current release, if that is not stored yet. here
// holds its newest unrevoked release that is stored, so that the old image stays until the new one is complete. Both
// are empty if the user removed the current release.
func (f wantedFacts) imagesOf(h tagHistory, p platforms) (missing, here []release) {
	if f.isHere(h[0], p) {
		return nil, h[:1]
	}
	if f.isRemoved(h[0]) {
		return nil, nil
	}
	if i := slices.IndexFunc(h, func(r release) bool { return !r.revoked && f.isHere(r, p) }); i >= 0 {
		here = h[i : i+1]
	}
	return h[:1], here
}

// referrersBySubject returns the tags of signatures and SBOMs, by the [image.ReferrersTag] of their subject.
func referrersBySubject(tags []tagHistory) map[string][]tagHistory {
	bySubject := map[string][]tagHistory{}
	for _, h := range tags {
		if image.IsBesideTag(h[0].tag) {
			subject, _, _ := strings.Cut(h[0].tag, ".")
			bySubject[subject] = append(bySubject[subject], h)
		}
	}
	return bySubject
}

// withReferrers appends the signatures and SBOMs of the wanted images, of their platforms, and of those referrers in
// turn. A missing referrer of a replica is added only if it fits into the remaining lent space.
func (f wantedFacts) withReferrers(wanted []wantedImage, bySubject map[string][]tagHistory) []wantedImage {
	type visit struct {
		subject digest.Digest
		rule    string
		isLent  bool
	}
	seen := map[visit]bool{}
	for i := 0; i < len(wanted) && len(bySubject) > 0; i++ {
		w := wanted[i]
		var referrers []tagHistory
		for _, d := range append(f.blobsOf(w.release), w.digest) {
			tags := bySubject[image.ReferrersTag(d)]
			if v := (visit{d, w.rule.key, w.isLent}); len(tags) > 0 && !seen[v] {
				seen[v], referrers = true, append(referrers, tags...)
			}
		}
		for _, h := range referrers {
			missing, here := f.imagesOf(h, nil)
			if w.isLent && missing != nil {
				if h[0].size > f.lendable {
					continue
				}
				f.lendable -= h[0].size
			}
			for _, r := range slices.Concat(missing, here) {
				wanted = append(wanted, wantedImage{release: r, rule: w.rule, pin: w.pin, isLent: w.isLent, isReferrer: true})
			}
		}
	}
	return wanted
}

// forecast simulates the release of one new image under all of names, each REPO:TAG, and compares the wanted images
// before and after. isKept reports whether a follow rule would keep all platforms of the image under the last of names.
// displaced lists the other names whose images would no longer be kept.
func forecast(f wantedFacts, names ...string) (isKept bool, displaced []string) {
	f.named = slices.DeleteFunc(slices.Clone(f.named), func(w wantedImage) bool {
		// Ignore replicas, which are not protected, and pins that a follow rule created, which move to its newest
		// release.
		return w.isLent || w.pin.Follows != ""
	})
	before := wantedImages(f)
	var added []release
	for _, name := range names {
		repo, tag, _ := strings.Cut(name, ":")
		added = append(added, release{repo: repo, tag: tag})
	}
	next, isHere := added[len(added)-1], f.isHere
	f.releases = slices.Concat(f.releases, added)
	f.isHere = func(r release, p platforms) bool { return slices.Contains(added, r) || isHere(r, p) }
	stays := map[metainfo.Infohash]bool{}
	after := wantedImages(f)
	for _, w := range slices.Concat(after, replacedImages(f, after)) {
		stays[w.infohash] = true
		isNext := w.infohash == next.infohash && w.name() == next.name()
		isKept = isKept || (isNext && w.rule.key != "" && w.rule.platforms == nil)
	}
	for _, w := range before {
		if !stays[w.infohash] && !w.isReferrer && !slices.Contains(names, w.name()) {
			displaced = append(displaced, w.name())
		}
	}
	return isKept, compacted(displaced)
}
