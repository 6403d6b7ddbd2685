package blobfetch

import (
	"cmp"
	"errors"
	"net"
	"slices"
	"time"
)

func (p *Policy) splitsRegistry(s *state) bool { return p.splits(s) && !s.registry.noRanges }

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
	}
	for _, need := range needs {
		if t := p.delaying(s, need); t != nil {
			return action{do: trim, transfer: t, claim: Range{t.claim.From, need.From}}
		}
	}
	if gap := p.nextGap(s, needs); gap.Len() > 0 {
		return p.request(s, gap)
	}
	if !p.splits(s) || r.fewRequests || len(s.gaps()) > 0 {
		return action{}
	}
	for _, t := range fills {
		// Ending a response early wastes the bytes in flight, and gains nothing if the link is the limit.
		isLate := t.speed.time >= p.ClaimTime && timeFor(t.claim.Len(), t.speed.rate()) > p.MaxReaderWait
		couldGain := s.grant.scales || t.speed.rate() < r.speed.rate()/3
		if a := p.shorten(s, t, r.source); a.do != wait && isLate && couldGain {
			return a
		}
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
		distance := need.From - t.claim.From
		if t.claim.Contains(need.From) && distance > p.MinClaim && p.isMeasured(t.speed) &&
			timeFor(distance, t.speed.rate()) > p.MaxReaderWait+4*t.source.latency {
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
func (p *Policy) request(s *state, gap Range) action {
	r := &s.registry
	a := action{do: start, source: r.source, claim: gap}
	switch {
	case !p.splits(s):
		return a
	case r.fewRequests && s.now >= p.LongClaimsAfter && s.window == 0:
		a.claim, a.request = p.claimOf(s, gap, s.missing()/int64(s.grant.connections)), gap
	case p.isMeasured(r.speed):
		a.claim = p.claimOf(s, gap, min(bytesIn(p.claimTime(s, r.source), r.speed.rate()), 8*r.received))
	default:
		a.claim = p.claimOf(s, gap, min(max(s.size/int64(2*p.MaxConnections), p.MinFirstClaim), p.MaxFirstClaim))
	}
	if a.claim.To > s.horizon {
		return action{} // it would occupy a connection while it waits for the reader
	}
	return a
}

// usage returns how many connections to the registry the download asks for.
func (p *Policy) usage(s *state) usage {
	r := &s.registry
	u := usage{background: s.Background, streaming: s.streaming(), received: r.received}
	if !s.usesRegistry() {
		return u
	}
	if u.needed, u.useful, u.isRelayed = 1, 1, s.IsRelayed; !r.isAnswering || r.noRanges || s.MaxRate > 0 {
		return u
	}
	needs, gaps, running := p.needs(s), s.gaps(), len(s.fills(r.source))
	if slices.ContainsFunc(needs, func(n Range) bool { return gaps.End(n.From) > n.From || p.delaying(s, n) != nil }) {
		u.needed = running + 1
	}
	u.needed = max(u.needed, len(needs))
	switch u.useful = u.needed; {
	case !p.splits(s), p.holdsUpRelays(s):
	case len(gaps) > 0 && gaps[0].From < s.horizon:
		u.useful = max(u.needed, p.MaxConnections)
	default:
		u.useful = max(u.needed, running+1)
	}
	if s.now < r.ceilingUntil {
		u.needed, u.useful = min(u.needed, r.ceiling), min(u.useful, r.ceiling)
	}
	return u
}

// holdsUpRelays reports whether another connection might slow down a long first claim, for which relays wait.
func (p *Policy) holdsUpRelays(s *state) bool {
	fills := s.fills(s.registry.source)
	if !s.IsRelayed || s.grant.scales || len(fills) == 0 {
		return false
	}
	speed := s.registry.speed
	return speed.time < p.SampleTime || timeFor(fills[0].claim.Len(), speed.rate()) > p.claimTime(s, s.registry.source)*3/2
}

// afterFailure returns the registry's health after its transfer t ended with err, and without a new byte.
func (p *Policy) afterFailure(s *state, t *transfer, err error) registry {
	r := s.registry
	failure, ok := errors.AsType[*SourceError](err)
	if !ok {
		failure = &SourceError{Err: err}
	}
	isLimited, maxWait := failure.RetryAfter > 0, p.MaxRetryWait
	if len(r.stored) > 0 {
		maxWait = p.MaxResumeWait
	}
	r.fewRequests = r.fewRequests || isLimited
	if others := s.streaming(); others > 0 { // it may only refuse more connections
		r.ceiling, r.ceilingUntil = others, s.now+p.RampPause
		r.retryAt = s.now + min(max(failure.RetryAfter, p.RetryStep), p.MaxRetryWait)
		return r
	}
	if t.round != r.round {
		return r
	}
	r.round, r.failures, r.isAnswering = r.round+1, r.failures+1, false
	if late, ok := errors.AsType[net.Error](err); ok && late.Timeout() || errors.Is(err, ErrStalled) {
		r.failures++ // timeouts take long
	}
	switch {
	case r.failures < p.Tries && !failure.Permanent && failure.RetryAfter <= maxWait:
		r.retryAt = s.now + max(failure.RetryAfter, time.Duration(r.failures)*p.RetryStep)
	case !isLimited && !r.noRanges && t.claim.From > 0: // some proxies refuse ranges
		r.noRanges = true
	default:
		r.err = failure
	}
	return r
}
