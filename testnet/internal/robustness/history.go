package robustness

import (
	"net/http"
	"slices"
	"time"

	"github.com/dockchains/dockchain/testnet/internal/world"
)

// reconnectTime is how long members may need to find each other again after a fault.
const reconnectTime = 15 * time.Second

// A history is what happened in a run. Each list is in the order of beginning.
type history struct {
	faults  []*fault
	pulls   []*pull
	samples []sample
}

// A period includes both of its ends.
type period struct{ from, to time.Time }

func (p period) overlaps(other period) bool {
	return !p.from.After(other.to) && !other.from.After(p.to)
}

// andBefore returns p with an earlier start.
func (p period) andBefore(d time.Duration) period { return period{p.from.Add(-d), p.to} }

type tag struct {
	name         string
	private      bool
	openInOutage bool
	versions     []version
	newest       *world.Image // even if the tag is deleted
}

type version struct {
	since time.Time
	image *world.Image // nil: the tag is deleted
}

// versionAt returns the index of the version that the registry had at a time.
func (t *tag) versionAt(at time.Time) (index int) {
	for i, v := range t.versions {
		if !v.since.After(at) {
			index = i
		}
	}
	return index
}

type pull struct {
	*world.Pull
	member *world.Member
	tag    *tag         // nil for a release
	image  *world.Image // the newest one when the pull began

	byDigest, withLogin bool
	ranges              int // requests for each layer, if the client splits it
}

func (p *pull) period() period { return period{p.Began, p.Began.Add(p.Took)} }

func (p *pull) isAllowed() bool {
	return p.tag == nil || !p.tag.private || p.withLogin || hasLogin(p.member)
}

// isOfImage reports whether the registry had p.image under the pulled name all the time.
func (p *pull) isOfImage() bool {
	return p.byDigest || p.tag.versions[p.tag.versionAt(p.period().to)].image == p.image
}

// answer returns the index of the version to which the node resolved the tag, or -1.
func (p *pull) answer() int {
	if p.tag == nil || p.byDigest || !p.isAllowed() && p.Digest == "" {
		return -1
	}
	if i := p.tag.versionAt(p.Began); p.Digest == "" && p.Status() == http.StatusNotFound && p.tag.versions[i].image == nil {
		return i
	}
	return slices.IndexFunc(p.tag.versions, func(v version) bool { return v.image != nil && v.image.Root.Digest == p.Digest })
}

// had reports whether the registry or m had a fault of these kinds in a period.
func (h *history) had(m *world.Member, kinds kind, during period) bool {
	return slices.ContainsFunc(h.faults, func(f *fault) bool {
		return f.kind&kinds != 0 && f.overlaps(during) && (f.members == nil || slices.Contains(f.members, m))
	})
}

// connected reports whether two members worked and could reach each other throughout a period.
func (h *history) connected(a, b *world.Member, during period) bool {
	return !slices.ContainsFunc(h.faults, func(f *fault) bool {
		hitsA, hitsB := slices.Contains(f.members, a), slices.Contains(f.members, b)
		if f.kind == skewed {
			return false
		}
		if a == b {
			return hitsA && f.kind != partitioned && f.overlaps(during)
		}
		return (hitsA || hitsB) && !(f.kind == partitioned && hitsA && hitsB) && f.overlaps(during.andBefore(reconnectTime))
	})
}

// samplesAround returns the samples of a period, with the last one before and the first one after it.
func (h *history) samplesAround(during period) []sample {
	first, last := 0, 0
	for i, s := range h.samples {
		if !s.at.After(during.from) {
			first = i
		}
		if last = i; s.at.After(during.to) {
			break
		}
	}
	return h.samples[first : last+1]
}

// held reports whether m stored all of img throughout a period.
func (h *history) held(m *world.Member, img *world.Image, during period) bool {
	return !slices.ContainsFunc(h.samplesAround(during), func(s sample) bool { return !slices.Contains(s.stored[m], img) })
}

// newestAnswer returns the pull in which m gave its newest answer for a tag before a time, or nil. It leaves out the
// answers that m has lost with its data.
func (h *history) newestAnswer(m *world.Member, t *tag, before time.Time) (newest *pull) {
	for _, p := range h.pulls {
		if p.member == m && p.tag == t && p.answer() >= 0 && p.period().to.Before(before) &&
			!h.had(m, wiped, period{p.Began, before}) && (newest == nil || p.answer() >= newest.answer()) {
			newest = p
		}
	}
	return newest
}
