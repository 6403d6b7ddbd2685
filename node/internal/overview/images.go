package overview

import (
	"cmp"
	"maps"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/mirror"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// usedWithin is how long after its last pull an image can be at risk.
	usedWithin    = 7 * 24 * time.Hour
	maxAtRisk     = 50
	maxMostPulled = 10
	ownPlatform   = "linux/" + runtime.GOARCH
)

// A usedImage is a name that a client pulled, and the image that it means now.
type usedImage struct {
	Name   string        `json:"name"`
	Digest digest.Digest `json:"digest"`
	At     time.Time     `json:"at"`
}

// id has no repository for a published image.
func (u usedImage) id() mirror.ImageID {
	if ref, err := upstream.ParseRef(u.Name); err == nil {
		return mirror.ImageID{Repository: ref.Repository(), Digest: u.Digest}
	}
	return mirror.ImageID{Digest: u.Digest}
}

// canonicalName returns the one spelling of a pulled name.
func canonicalName(name string) string {
	ref, err := upstream.ParseRef(name)
	if err != nil {
		return name
	}
	return ref.Repository() + strings.TrimPrefix(ref.String(), ref.Name())
}

// isAttachment reports whether name has a tag under which tools store the signatures or referrers of an image.
func isAttachment(name string) bool { return strings.Contains(name, ":sha256-") }

// countPulls counts the clients' successful pulls since the given time, by name.
func countPulls(pulls []transfers.PullRecord, since time.Time) map[string]int64 {
	counts := map[string]int64{}
	for _, p := range pulls {
		isImage := p.Digest != "" && !isAttachment(p.Name)
		if isImage && p.State == transfers.PullDone && p.Client != transfers.SelfClient && !p.Started.Before(since) {
			counts[canonicalName(p.Name)]++
		}
	}
	return counts
}

func mostPulled(counts map[string]int64, limit int) []PullCount {
	all := []PullCount{}
	for name, n := range counts {
		all = append(all, PullCount{name, n})
	}
	slices.SortFunc(all, func(a, b PullCount) int {
		return cmp.Or(cmp.Compare(b.Pulls, a.Pulls), cmp.Compare(a.Name, b.Name))
	})
	return firstN(all, limit)
}

// usedImages returns the images that clients pulled lately. A tag that has moved since stands for its new image, which
// is what a pull, a pin or a preheat would get.
func usedImages(
	recent []transfers.RecentImage, now time.Time, cachedTag func(upstream.Ref) (mirror.TagRecord, bool),
) (used []usedImage) {
	for _, img := range recent {
		if isPull := img.Infohash == ""; isPull && now.Sub(img.At) < usedWithin && !isAttachment(img.Name) {
			used = append(used, usedImage{canonicalName(img.Name), img.Digest, img.At})
		}
	}
	used = newestUses(used)
	for i, u := range used {
		if ref, err := upstream.ParseRef(u.Name); err == nil && ref.Tag != "" {
			if tag, ok := cachedTag(ref); ok {
				used[i].Digest = tag.Root.Digest
			}
		}
	}
	return used
}

// newestUses returns the last use of each name and each image, newest first, and at most maxUsed. It names an image
// by a tag if it can.
func newestUses(all []usedImage) (kept []usedImage) {
	slices.SortFunc(all, func(a, b usedImage) int { return cmp.Or(b.At.Compare(a.At), cmp.Compare(a.Name, b.Name)) })
	seen, index := map[string]bool{}, map[mirror.ImageID]int{}
	for _, u := range all {
		if seen[u.Name] || len(kept) == maxUsed {
			continue
		}
		seen[u.Name] = true
		id := u.id()
		if i, ok := index[id]; !ok {
			index[id], kept = len(kept), append(kept, u)
		} else if strings.Contains(kept[i].Name, "@") {
			kept[i].Name = u.Name
		}
	}
	return kept
}

// imagesAtRisk returns the used images with too few holders, those with none first. holders has the order of used.
func imagesAtRisk(used []usedImage, holders [][]mirror.Holder, hasSite bool) (all []ImageAtRisk) {
	for i, u := range used {
		platform, names := scarcestPlatform(holders[i])
		if len(names) == 0 || len(names) == 1 && hasSite {
			all = append(all, ImageAtRisk{Name: u.Name, Digest: u.Digest, Platform: platform, LastUsed: u.At, Holders: names})
		}
	}
	slices.SortStableFunc(all, func(a, b ImageAtRisk) int { return cmp.Compare(len(a.Holders), len(b.Holders)) })
	return all
}

// scarcestPlatform returns the platform that the fewest holders have, or "" for this node's, and their names.
func scarcestPlatform(holders []mirror.Holder) (platform string, names []string) {
	byPlatform := map[string][]string{}
	for _, h := range holders {
		platforms := slices.Compact(slices.Sorted(slices.Values(h.Platforms)))
		if len(platforms) == 0 { // an artifact
			platforms = []string{ownPlatform}
		}
		for _, p := range platforms {
			if p == ownPlatform {
				p = ""
			}
			byPlatform[p] = append(byPlatform[p], cmp.Or(h.Name, h.Peer))
		}
	}
	names = []string{}
	for i, p := range slices.Sorted(maps.Keys(byPlatform)) {
		if i == 0 || len(byPlatform[p]) < len(names) {
			platform, names = p, byPlatform[p]
		}
	}
	return platform, names
}
