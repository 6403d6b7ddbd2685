package blobfetch

import "time"

// This file decides how a blob is divided between connections to its registry.

// handsOut reports whether the connections take limited ranges in order, so that hashing and readers follow closely.
// That relies on later requests. Otherwise, each missing byte stays in a response that is already open.
func (p *Policy) handsOut(s *state) bool {
	return s.grant.hasGained && s.grant.connections > 1 && !s.registry.fewRequests && p.splits(s)
}

// rangeSize returns how many of the unclaimed bytes to hand out to a connection of the given rate.
func (p *Policy) rangeSize(s *state, unclaimed int64, rate float64) int64 {
	parts := s.grant.connections
	if s.grant.scales {
		parts = 2 * p.MaxConnections // more connections may follow
	}
	least := max(p.claimTime(s, s.registry.source), min(p.timeLeft(s), p.ClaimTime))
	return max(bytesIn(least, rate), min(unclaimed/int64(parts), bytesIn(p.RangeTime, rate)))
}

// longest returns the transfer that ends last, or nil if none takes long enough to be worth another request.
func (p *Policy) longest(s *state) (longest *transfer) {
	most := p.ClaimTime + 2*s.registry.latency
	for _, t := range s.fills(s.registry.source) {
		if left := t.timeLeft(); p.isMeasured(t.speed) && left > most && t.claim.Len() > 2*p.MinClaim && t.held == nil {
			longest, most = t, left
		}
	}
	return longest
}

// split frees a part of the longest claim for an extra connection.
func (p *Policy) split(s *state) action {
	t := p.longest(s)
	if t == nil {
		return action{}
	}
	n, rate := t.claim.Len(), t.speed.rate()
	keep := n / 2
	switch {
	case p.handsOut(s):
		keep = min(keep, p.rangeSize(s, n, rate))
	case s.grant.hasGained:
	case s.IsRelayed: // relays get nothing from the blob's end until the rest has arrived
		keep = max(keep, n-bytesIn(p.RangeTime/2, rate))
	default: // with the end on trial, the first response needs no successor
		keep = max(keep, n-bytesIn(p.RangeTime, rate))
	}
	claim := t.claim.head(max(min(keep, s.windowShare()), 1))
	if claim.To >= s.horizon {
		return action{}
	}
	return action{do: trim, transfer: t, claim: claim}
}

// extension returns the range with which t continues after its claim, without a new request. It may be empty. If it
// is the claim of a transfer that has not answered, is much slower, or in the way, that one is returned too.
func (p *Policy) extension(s *state, t *transfer) (_ Range, overtaken *transfer) {
	next := t.stream.From
	isRegistry := t.source == s.registry.source
	if isRegistry {
		next = s.Have.End(next)
	}
	if t.purpose != fill || !t.stream.Contains(next) {
		return Range{}, nil
	}
	// Reading past stored bytes wastes them, but a registry that has failed may refuse a new request.
	isNear := next-t.stream.From <= p.InFlight || s.registry.hasFailed || s.registry.noRanges
	if gap := s.gaps().within(t.stream).first(); gap.Contains(next) && isNear {
		return gap, nil
	}
	for _, other := range s.fills(t.source) {
		isSlow := p.isMeasured(other.speed) &&
			other.timeLeft() > 2*timeFor(other.claim.To-t.stream.From, t.speed.rate())+p.ClaimTime
		if other.claim.Contains(next) && (isSlow || (!other.isOpen && isNear) || s.dependsOn(t)) {
			return other.claim.intersect(t.stream), other
		}
	}
	return Range{}, nil
}

// dependsOn reports whether the login seems to have expired, and some missing bytes are only in the response of t.
func (s *state) dependsOn(t *transfer) bool {
	covered := s.Have
	for _, other := range s.fills(nil) {
		if other != t && other.isOpen {
			covered = covered.With(other.stream)
		}
	}
	return s.registry.fewRequests && s.registry.hasRefused && len(covered.Missing(t.stream)) > 0
}

// isLate reports whether t is the blob's first extra connection, and has not answered in time. A mirror that
// downloads the whole blob for each range behaves so.
func (p *Policy) isLate(s *state, t *transfer, patience time.Duration) bool {
	return t.isExtra && !t.isOpen && !s.registry.hasQuickRanges && t.silence >= patience+2*t.source.latency
}
