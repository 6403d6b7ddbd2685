package overview

import (
	"cmp"
	"maps"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/cache/listing"
	"github.com/dockchains/dockchain/node/internal/cache/pulled"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// usedWithin is how long after its last pull an image can be at risk.
	usedWithin    = 7 * 24 * time.Hour
	maxAtRisk     = 50
	maxMostPulled = 10
)

var ownPlatform = platformOf(runtime.GOARCH)

// platformOf returns the platform of a machine's containers, spelled as holders report it.
func platformOf(arch string) string {
	p, _ := image.ParsePlatform("linux/" + arch) // every GOARCH is valid
	return image.FormatPlatform(p)
}

// A usedImage is a name that a client pulled, and the image that it means now.
type usedImage struct {
	Name   string        `json:"name"`
	Digest digest.Digest `json:"digest"`
	At     time.Time     `json:"at"`
	// PulledOn has the platforms of the members that pulled it. A summary sets it.
	PulledOn []string `json:"-"`
}

// id has no repository for a published image.
func (u usedImage) id() listing.ImageID {
	if ref, err := upstream.ParseRef(u.Name); err == nil {
		return listing.ImageID{Repository: ref.Repository(), Digest: u.Digest}
	}
	return listing.ImageID{Digest: u.Digest}
}

// An imageNamer turns the names that clients pulled into those that mean the same on all members.
type imageNamer struct {
	globalName func(string) string
	cachedTag  func(upstream.Ref) (pulled.TagRecord, bool)
}

// canonical returns the one spelling of a name. ok is false if it has none, and for the tags under which tools store
// signatures and referrers.
func (n imageNamer) canonical(name string) (_ string, ok bool) {
	name = n.globalName(name)
	if ref, err := upstream.ParseRef(name); err == nil {
		if ref.Digest == "" {
			ref.Tag = cmp.Or(ref.Tag, image.DefaultTag)
		}
		name = ref.Repository() + strings.TrimPrefix(ref.String(), ref.Name())
	}
	return name, isImageName(name) && !strings.Contains(name, ":sha256-")
}

// countPulls counts the clients' successful pulls since the given time, by name.
func (n imageNamer) countPulls(pulls []transfers.PullRecord, since time.Time) map[string]int64 {
	asPulled, counts := map[string]int64{}, map[string]int64{}
	for _, p := range pulls {
		if p.Digest != "" && p.State == transfers.PullDone && p.Client != transfers.SelfClient && !p.Started.Before(since) {
			asPulled[p.Name]++
		}
	}
	for name, count := range asPulled {
		if name, ok := n.canonical(name); ok {
			counts[name] += count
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
func (n imageNamer) usedImages(recent []transfers.RecentImage, now time.Time) (used []usedImage) {
	for _, img := range recent {
		if isFetch := img.Infohash != ""; isFetch || now.Sub(img.At) >= usedWithin {
			continue
		}
		if name, ok := n.canonical(img.Name); ok {
			used = append(used, usedImage{Name: name, Digest: img.Digest, At: img.At})
		}
	}
	used = newestUses(used)
	for i, u := range used {
		if ref, err := upstream.ParseRef(u.Name); err == nil && ref.Tag != "" {
			if tag, ok := n.cachedTag(ref); ok {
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
	byName, byID := map[string]int{}, map[listing.ImageID]int{}
	for _, u := range all {
		i, isKept := byName[u.Name]
		if !isKept {
			i, isKept = byID[u.id()]
		}
		switch {
		case isKept:
			byName[u.Name], kept[i].PulledOn = i, union(kept[i].PulledOn, u.PulledOn)
			if strings.Contains(kept[i].Name, "@") {
				kept[i].Name = u.Name
			}
		case len(kept) < maxUsed:
			byName[u.Name], byID[u.id()] = len(kept), len(kept)
			kept = append(kept, u)
		}
	}
	return kept
}

func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

// scarcestPlatform returns the needed or held platform with the fewest holders, or "" for this node's, and their names.
func scarcestPlatform(holders []listing.Holder, needed []string) (platform string, names []string) {
	byPlatform := map[string][]string{}
	for _, p := range needed {
		byPlatform[p] = []string{}
	}
	for _, h := range holders {
		platforms := union(h.Platforms, nil)
		if len(platforms) == 0 { // an artifact
			platforms = []string{ownPlatform}
		}
		for _, p := range platforms {
			byPlatform[p] = append(byPlatform[p], cmp.Or(h.Name, h.Peer))
		}
	}
	names = byPlatform[ownPlatform]
	for _, p := range slices.Sorted(maps.Keys(byPlatform)) {
		if names == nil || len(byPlatform[p]) < len(names) {
			platform, names = p, byPlatform[p]
		}
	}
	return platform, append([]string{}, names...)
}
