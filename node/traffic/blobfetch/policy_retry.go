package blobfetch

import (
	"errors"
	"slices"

	"github.com/dockchains/dockchain/internal/retry"
)

// backUp requests the claim of a response that has fallen silent once more. Both stay until one of them delivers. The
// registry's Source does the same for a request that has no response yet.
func (p *Policy) backUp(s *state) action {
	r, fills := &s.registry, s.fills(s.registry.source)
	if r.noRanges || s.now < r.retryAt {
		return action{}
	}
	for _, t := range fills {
		if t.isOpen && t.silence >= (2*p.Frozen+4*r.latency)<<t.backups && !slices.ContainsFunc(fills, t.isRival) {
			return action{do: backUp, transfer: t, source: r.source, claim: t.claim}
		}
	}
	return action{}
}

// afterFailure returns the registry's health after its transfer t ended with err, and without a new byte.
func (p *Policy) afterFailure(s *state, t *transfer, err error) registry {
	r := s.registry
	failure, ok := errors.AsType[*SourceError](err)
	if !ok {
		failure = &SourceError{Err: err}
	}
	isLimited := failure.RetryAfter > 0
	r.fewRequests, r.hasRefused = r.fewRequests || isLimited, r.hasRefused || failure.Permanent
	if others := s.streaming(); others > 0 { // it may only refuse more connections
		r.ceiling, r.ceilingUntil = others, s.now+p.Frozen
		if isLimited || failure.Permanent {
			r.ceilingUntil = s.now + p.RampPause
		}
		r.retryAt = s.now + min(max(failure.RetryAfter, p.Tick), p.MaxRetryWait)
		return r
	}
	if t.round != r.round {
		return r
	}
	if !r.isFailing {
		r.isFailing, r.failingSince = true, s.now
	}
	r.round, r.isAnswering = r.round+1, false

	budget, maxWait, failingFor := retry.RequestBudget, p.MaxRetryWait, s.now-r.failingSince
	if len(r.stored) > 0 { // a client's own response would have continued
		budget, maxWait = 2*p.Stall, p.MaxResumeWait
	}
	pause, mayRetry := retry.Within(budget, failingFor)
	if isLimited {
		mayRetry = failingFor+failure.RetryAfter <= maxWait
	}
	mayRefuseRanges := t.claim.From > 0 && !r.hasRanges && !r.noRanges && !isLimited && !failure.Unavailable
	switch {
	case mayRefuseRanges && (failure.Permanent || failingFor >= retry.RequestBudget): // as some proxies do
		r.noRanges = true
	case mayRetry && !failure.Permanent:
		r.retryAt = s.now + max(failure.RetryAfter, pause)
	default:
		r.err = failure
	}
	return r
}
