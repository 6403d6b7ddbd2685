package blobfetch

import (
	"cmp"
	"slices"
	"time"
)

// assignRegistry gives a free connection its range: first where a reader waits, then ahead of the readers, then the
// rest of the blob.
func (p *Policy) assignRegistry(s *state) action {
	r, fills := &s.registry, s.fills(s.registry.source)
	needs := p.needs(s)
	switch {
	case !s.usesRegistry(), s.now < r.retryAt, len(fills) >= s.grant.connections,
		len(needs) == 0 && s.now < p.Tick: // the first reader is about to name its range
		return action{}
	case r.noRanges:
		return action{do: start, source: r.source, claim: Range{s.firstMissing(), s.want.To}, request: Range{0, s.size}}
	case p.splits(s) && !r.hasQuickRanges && len(fills) > s.streaming(): // each range might cost the whole blob
		return action{}
	}
	for _, need := range needs {
		if t := p.delaying(s, need); t != nil {
			return action{do: trim, transfer: t, claim: Range{t.claim.From, need.From}}
		}
	}
	gap := p.nextGap(s, needs)
	isExtra := len(fills) > 0 && !slices.ContainsFunc(needs, func(need Range) bool { return gap.Contains(need.From) })
	switch {
	case isExtra && !s.grant.allowsExtra:
	case gap.Len() > 0:
		return p.request(s, gap, isExtra)
	case p.splits(s) && len(s.gaps()) == 0:
		return p.split(s)
	}
	return action{}
}

// needs returns what the readers and relays still lack, from the first missing byte of each, in order.
func (p *Policy) needs(s *state) (needs []Range) {
	readers := s.Readers
	if s.IsRelayed {
		readers = append(slices.Clip(readers), s.want)
	}
	for _, r := range readers {
		if need := (Range{s.Have.End(r.From), r.To}).intersect(s.want); need.Len() > 0 {
			if need.From == s.firstMissing() && (need.Len() < p.MinClaim || !p.splits(s)) {
				need.To = s.want.To // not worth a request of its own
			}
			needs = append(needs, need)
		}
	}
	slices.SortFunc(needs, func(a, b Range) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(b.To, a.To)) })
	return slices.CompactFunc(needs, func(a, b Range) bool { return a.From == b.From })
}

// delaying returns the transfer that has claimed the start of need, if it takes long to get there.
func (p *Policy) delaying(s *state, need Range) *transfer {
	for _, t := range s.fills(s.registry.source) {
		if t.stream.Len() <= p.InFlight && s.now-t.began < p.KeepAlive {
			continue
		}
		distance, speed, patience := need.From-t.claim.From, t.speed, p.MaxReaderWait
		if p.splits(s) {
			patience = p.ClaimTime
		}
		if !p.isMeasured(speed) {
			speed = t.source.speed
		}
		if t.claim.Contains(need.From) && distance > p.MinClaim && p.isMeasured(speed) &&
			timeFor(distance, speed.rate()) > patience+4*t.source.latency {
			return t
		}
	}
	return nil
}

// nextGap returns the gap that a reader reaches soonest, up to the next reader. Without one, it returns the first gap,
// unless that would slow down short reads.
func (p *Policy) nextGap(s *state, needs []Range) (best Range) {
	gaps, distance := s.gaps(), s.size
	for i, need := range needs {
		gap := gaps.within(need).first()
		if i+1 < len(needs) && gap.From < needs[i+1].From {
			gap.To = min(gap.To, needs[i+1].From)
		}
		if gap.Len() > 0 && gap.From-need.From < distance {
			best, distance = gap, gap.From-need.From
		}
	}
	if needed := Set(nil).With(needs...).Len(); best.Len() == 0 && (needed == 0 || needed > p.ShortRead) {
		return gaps.first()
	}
	return best
}

// request starts a transfer at the beginning of gap.
func (p *Policy) request(s *state, gap Range, isExtra bool) action {
	r, gaps := &s.registry, s.gaps()
	a := action{do: start, source: r.source, claim: gap, isExtra: isExtra}
	switch {
	case p.handsOut(s) && p.isMeasured(r.speed):
		a.claim = p.claimOf(s, gap, min(p.rangeSize(s, gaps.Len(), r.speed.rate()), 8*r.received))
	case gap.From == s.firstMissing() && p.splits(s):
		a.request = gaps.first() // as a plain client would
	}
	if isExtra && a.claim.head(s.windowShare()).To > s.horizon {
		return action{} // it would occupy a connection while it waits for the reader
	}
	return a
}

// usage returns how many connections to the registry the download asks for.
func (p *Policy) usage(s *state) usage {
	r := &s.registry
	running := len(s.fills(r.source))
	u := usage{
		background:     s.Background,
		running:        running,
		streaming:      s.streaming(),
		received:       r.received,
		hasQuickRanges: r.hasQuickRanges,
	}
	if !s.usesRegistry() {
		return u
	}
	if u.needed, u.useful, u.isRelayed = 1, 1, s.IsRelayed; !r.isAnswering || r.noRanges || s.MaxRate > 0 {
		return u
	}
	needs, gaps := p.needs(s), s.gaps()
	if slices.ContainsFunc(needs, func(n Range) bool { return gaps.End(n.From) > n.From || p.delaying(s, n) != nil }) {
		u.needed = running + 1
	}
	u.needed = max(u.needed, len(needs))
	u.useful = max(u.needed, running)
	if p.splits(s) && ((len(gaps) > 0 && gaps[0].From < s.horizon) || p.longest(s) != nil) {
		u.useful = max(u.useful, p.MaxConnections)
	}
	if s.now < r.ceilingUntil {
		u.needed, u.useful = min(u.needed, r.ceiling), min(u.useful, r.ceiling)
	}
	return u
}

// afterResponse returns r with what a response, which took that long, says about it.
func (p *Policy) afterResponse(r registry, s Stream, took time.Duration) registry {
	r.isAnswering = true
	r.noRanges = r.noRanges || s.IgnoresRanges
	r.hasRanges = r.hasRanges || s.Range.From > 0
	r.hasQuickRanges = r.hasQuickRanges || (s.Range.From > p.SampleSize && took < p.Frozen+2*r.latency)
	return r
}
