package robustness

import (
	"os"
	"slices"
	"strings"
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
	pulls []*pull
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

// checkBurst allows one copy for each group of connected members that lacks the image. A member without space has
// nothing to share, so each of its requests may cost a copy until another member holds the image.
func (r *run) checkBurst(b *burst) {
	if r.had(nil, outage, b.period) {
		return
	}
	img, allowed := b.pulls[0].image, spareCopies
	holders := slices.DeleteFunc(slices.Clone(r.site), func(m *world.Member) bool {
		return !r.held(m, img, b.period) || r.evictedBriefly(m, img, b.period)
	})
	sources := slices.Clone(holders)
	for _, p := range b.pulls {
		reaches := func(m *world.Member) bool { return r.connected(m, p.member, b.andBefore(skipTime)) }
		passedOn := p.requestsPassedOn()
		if passedOn > 0 && !slices.ContainsFunc(holders, reaches) {
			allowed += float64(passedOn)
			if passedOn < p.ranges && r.endsWithLayer(p) { // the other ranges found space
				allowed++
			}
		} else if !slices.ContainsFunc(sources, reaches) {
			allowed++
		}
		if p.Got(img) && passedOn == 0 {
			sources = append(sources, p.member)
		}
	}
	if r.had(nil, flaky, b.period) {
		allowed *= maxWorkRatio
	} else if r.had(nil, throttled, b.period) {
		allowed *= 1.5 // the layer is split, and each response that is cut has a fifth of it in flight
	}
	samples := r.samplesAround(b.period)
	sent := samples[len(samples)-1].copies[img] - samples[0].copies[img]
	r.check(sent <= allowed, violation{rule: oneCopy, pull: b.pulls[0]},
		"the registry sent %.2f copies for %d pulls, want at most %.2f; holders: %v%s",
		sent, len(b.pulls), allowed, holders, r.w.Registry.Responses(ownLayer(img)))
}

// endsWithLayer reports whether p's node stores the image's own layer in the first sample after p.
func (r *run) endsWithLayer(p *pull) bool {
	samples := r.samplesAround(p.period())
	return samples[len(samples)-1].files[p.member][fixture.LargestBlob(p.image.Layout).Encoded()] != nil
}

// evictedBriefly reports whether m, which has img in all samples of a period, evicted its layer and got it again.
func (r *run) evictedBriefly(m *world.Member, img *world.Image, during period) bool {
	samples, name := r.samplesAround(during), fixture.LargestBlob(img.Layout).Encoded()
	first, last := samples[0], samples[len(samples)-1]
	return !os.SameFile(first.files[m][name], last.files[m][name]) &&
		len(m.LoggedBetween(first.at, last.at, "removed unneeded files")) > 0
}

// requestsPassedOn returns how often p's node had no space for the image's own layer.
func (p *pull) requestsPassedOn() int {
	lines := p.member.LoggedBetween(p.Began, p.period().to, "passing on a blob without saving it")
	return strings.Count(strings.Join(lines, ""), fixture.LargestBlob(p.image.Layout).String())
}
