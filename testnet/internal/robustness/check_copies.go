package robustness

import (
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

const (
	// spareCopies allows for the samples with which nodes check a registry.
	spareCopies = 0.2
	// skipTime is how long nodes skip a neighbour that sent nothing.
	skipTime = 30 * time.Second
)

// A burst is the pulls of one tag between two samples at which none of them ran.
type burst struct {
	period
	pulls  []*pull
	excess float64 // copies that the registry need not have sent
}

// ownLayer returns the part of img that no other image has.
func ownLayer(img *world.Image) *world.Image {
	d := fixture.LargestBlob(img.Layout)
	return &world.Image{Layout: &testnet.Layout{Blobs: map[digest.Digest]int64{d: img.Blobs[d]}}}
}

func (r *run) checkCopies() {
	for _, t := range r.tags[:publicTags] {
		for _, b := range r.bursts(t) {
			r.checkBurst(b)
		}
	}
}

func (r *run) bursts(t *tag) (all []*burst) {
	for _, p := range r.pulls {
		if p.tag != t {
			continue
		}
		if all == nil || p.Began.After(all[len(all)-1].to) {
			all = append(all, &burst{period: p.period()})
		}
		b, samples := all[len(all)-1], r.samplesAround(p.period())
		b.pulls = append(b.pulls, p)
		if end := samples[len(samples)-1].at.Add(-time.Nanosecond); end.After(b.to) {
			b.to = end
		}
	}
	return all
}

// checkBurst allows one copy for each group of connected members that lacks the image.
func (r *run) checkBurst(b *burst) {
	if r.had(nil, outage, b.period) {
		return
	}
	img, allowed := b.pulls[0].image, spareCopies
	holders := slices.DeleteFunc(slices.Clone(r.site), func(m *world.Member) bool { return !r.held(m, img, b.period) })
	sources := slices.Clone(holders)
	for _, p := range b.pulls {
		reaches := func(m *world.Member) bool { return r.connected(m, p.member, b.andBefore(skipTime)) }
		if !slices.ContainsFunc(sources, reaches) {
			allowed++
		}
		if p.Got(img) {
			sources = append(sources, p.member)
		}
	}
	samples := r.samplesAround(b.period)
	sent := samples[len(samples)-1].copies[img] - samples[0].copies[img]
	b.excess = sent - allowed
	r.check(b.excess <= 0, violation{rule: oneCopy, pull: b.pulls[0], holders: holders, burst: b},
		"the registry sent %.2f copies for %d pulls, want at most %.2f; holders: %v", sent, len(b.pulls), allowed, holders)
}
