package overview

import (
	"cmp"
	"maps"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/memo"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/listing"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// usedWithin is how long after its last pull an image can be at risk.
	usedWithin    = transfers.UseWindow
	maxAtRisk     = 50
	maxMostPulled = 10
)

var ownPlatform = platformOf(runtime.GOARCH)

// platformOf returns the platform of a machine's containers, spelled as holders report it.
func platformOf(arch string) string {
	p, _ := image.ParsePlatform("linux/" + arch) // every GOARCH is valid
	return image.FormatPlatform(p)
}

// A usedImage is a name in use, and the image that it means now.
type usedImage struct {
	Name   string        `json:"name"`
	Digest digest.Digest `json:"digest"`
	At     time.Time     `json:"at"`
	// Platforms are those that clients have pulled. If there are none, it was the member's own.
	Platforms []string `json:"platforms,omitempty"`
	// PulledOn has the platforms that all members have pulled. A summary sets it.
	PulledOn []string `json:"-"`
	// Required is the platform that a forecast's request names. A pull for it takes no other, not even to emulate it.
	Required *ocispec.Platform `json:"-"`
	// Bypass is as in [transfers.Use], and BypassOn the member that reported it.
	Bypass   string `json:"bypass,omitempty"`
	BypassOn string `json:"-"`
}

// platformsOn returns the platforms that were pulled on a member with the given one.
func (u usedImage) platformsOn(member string) []string {
	if len(u.Platforms) == 0 {
		return []string{member}
	}
	return u.Platforms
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
	names      *memo.Table[string, canonicalName]
	digests    *memo.Table[string, digest.Digest]
}

type canonicalName struct {
	name    string
	isValid bool
}

// canonical returns the one spelling of a name. ok is false if it has none, and for the tags under which tools store
// signatures and referrers.
func (n imageNamer) canonical(name string) (_ string, ok bool) {
	c, isKnown := n.names.Get(name)
	if !isKnown {
		c.name = transfers.CanonicalName(n.globalName(name))
		c.isValid = isImageName(c.name) && !strings.Contains(c.name, ":sha256-")
		n.names.Set(name, c)
	}
	return c.name, c.isValid
}

// tagged returns the digest of the cached tag with this name, or "" if there is none.
func (n imageNamer) tagged(name string) digest.Digest {
	d, isKnown := n.digests.Get(name)
	if isKnown {
		return d
	}
	if ref, err := upstream.ParseRef(name); err == nil && ref.Tag != "" {
		if tag, ok := n.cachedTag(ref); ok {
			d = tag.Root.Digest
		}
	}
	n.digests.Set(name, d)
	return d
}

// countPulls counts the clients' successful pulls since the given time, by name.
func (n imageNamer) countPulls(pulls []api.PullRecord, since time.Time) map[string]int64 {
	asPulled, counts := map[string]int64{}, map[string]int64{}
	for _, p := range pulls {
		if p.Digest != "" && p.State == api.PullDone && p.Client != transfers.SelfClient && !p.Started.Before(since) {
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

func mostPulled(counts map[string]int64, limit int) []api.PullCount {
	all := []api.PullCount{}
	for name, n := range counts {
		all = append(all, api.PullCount{Name: name, Pulls: n})
	}
	slices.SortFunc(all, func(a, b api.PullCount) int {
		return cmp.Or(cmp.Compare(b.Pulls, a.Pulls), cmp.Compare(a.Name, b.Name))
	})
	return firstN(all, limit)
}

// nameLists is the record of names in use, as members exchange it.
type nameLists struct {
	Used []usedImage `json:"used,omitempty"`
	// Unserved names have no digest, which members require in Used.
	Unserved []usedImage `json:"unserved,omitempty"`
	Pinned   []usedImage `json:"pinned,omitempty"`
	Removed  []usedImage `json:"removed,omitempty"`
}

// without returns the lists without the matching names.
func (l nameLists) without(matches func(usedImage) bool) nameLists {
	for _, list := range []*[]usedImage{&l.Used, &l.Unserved, &l.Pinned, &l.Removed} {
		*list = slices.DeleteFunc(slices.Clone(*list), matches)
	}
	return l
}

// lists sorts the record of names in use. A tag that has moved since stands for its new image, which is what a pull, a
// pin or a preheat would get.
func (n imageNamer) lists(record []transfers.RecentImage) (l nameLists) {
	for _, img := range record {
		name, ok := n.canonical(img.Name)
		switch u := (usedImage{Name: name, Digest: img.Digest, At: img.At, Bypass: img.Use.Bypass}); {
		case !ok:
		case img.Use.State == transfers.NameRemoved:
			l.Removed = append(l.Removed, usedImage{Name: name, At: img.At})
		case img.Use.State == transfers.NamePinned:
			l.Pinned = append(l.Pinned, u)
		case u.Digest == "":
			l.Unserved = append(l.Unserved, u)
		default:
			if !slices.Equal(img.Use.Platforms, []string{ownPlatform}) {
				u.Platforms = img.Use.Platforms
			}
			l.Used = append(l.Used, u)
		}
	}
	l.Used, l.Unserved, l.Pinned = newestUses(l.Used), newestUses(l.Unserved), newestUses(l.Pinned)
	l.Unserved = firstN(l.Unserved, maxUsed-len(l.Used)) // a forecast takes no more
	l.Removed = firstN(newestUses(l.Removed), maxRemoved)
	for _, list := range [][]usedImage{l.Used, l.Pinned} {
		for i, u := range list {
			list[i].Digest = cmp.Or(n.tagged(u.Name), u.Digest)
		}
	}
	return l
}

// newestUses returns the last use of each name, newest first, and at most maxUsed.
func newestUses(all []usedImage) (kept []usedImage) {
	slices.SortFunc(all, func(a, b usedImage) int { return cmp.Or(b.At.Compare(a.At), cmp.Compare(a.Name, b.Name)) })
	byName := map[string]int{}
	for _, u := range all {
		switch i, isKept := byName[u.Name]; {
		case isKept:
			k := &kept[i]
			k.Digest, k.PulledOn = cmp.Or(k.Digest, u.Digest), union(k.PulledOn, u.PulledOn)
			if k.Bypass == "" || u.Bypass == transfers.CauseCertificate {
				k.Bypass, k.BypassOn = u.Bypass, u.BypassOn
			}
		case len(kept) < maxUsed:
			byName[u.Name], kept = len(kept), append(kept, u)
		}
	}
	return kept
}

func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

// scarcestPlatform returns the needed or held platform with the fewest holders, or "" for this node's, and their names.
func scarcestPlatform(holders []api.CacheHolder, needed []string) (platform string, names []string) {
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
