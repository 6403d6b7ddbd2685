package swarm

import (
	"slices"
	"sync"
	"time"
)

// A peer is asked for one piece at one time, and ahead only for a share of the right bytes that
// it sent. So who lies as soon as it is trusted gets rid of that much garbage until it is found
// out. A piece counts from when it is asked for until it is hashed; one of which others owe a
// part does not, for it is not up to the peer how long that takes.
//
// Near by, little has to be under way to keep a peer busy. Far away each step up costs a round
// trip, and the share is larger: what may be under way grows as fast there.

const (
	// minCreditRatio is that of a peer that answers at once,
	minCreditRatio = 1. / 32
	// fullCreditDelay is how long one takes to answer that is asked ahead for as much as it sent.
	fullCreditDelay = 64 * time.Millisecond
)

// creditRatio is what part of its right bytes a peer is asked ahead for.
func creditRatio(delay time.Duration) float64 {
	return min(max(float64(delay)/float64(fullCreditDelay), minCreditRatio), 1)
}

// An peerAccount is what a peer has earned, and what it may still turn out to have sent wrong.
type peerAccount struct {
	hasher *batchHasher // which brings the verdicts; nil: nobody hurries it

	mu         sync.Mutex
	verified   int64       // bytes that verified
	unverified int64       // bytes that are asked for, or here in whole pieces, and have no verdict
	waiting    []requester // have requests that may not be sent yet
	flows      []*flow     // that have not ended
}

// available is how many more bytes the peer may be asked for, where pieces are so long.
func (a *peerAccount) available(piece int64, share float64) int64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.free(piece, share)
}

func (a *peerAccount) free(piece int64, share float64) int64 {
	return piece + int64(share*float64(a.verified)) - a.unverified
}

// allow says whether the peer may be asked for n bytes now, beside others that it is about to
// be asked for. If not, the asker is resumed when that may have changed.
func (a *peerAccount) allow(on requester, n, others, piece int64, share float64) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.unverified+others == 0 || others+n <= a.free(piece, share) {
		return true
	}
	if !slices.Contains(a.waiting, on) {
		a.waiting = append(a.waiting, on)
	}
	return false
}

// addUnverified notes that n bytes more, or less, have no verdict.
func (a *peerAccount) addUnverified(n int64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.unverified += n
	if n >= 0 {
		return
	}
	for _, on := range a.waiting {
		go on.resume()
	}
	a.waiting = nil
}

// addFlow notes a connection of the peer, leaves its end.
func (a *peerAccount) addFlow(f *flow) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.flows = append(a.flows, f)
}

func (a *peerAccount) removeFlow(f *flow) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.flows = slices.DeleteFunc(a.flows, func(other *flow) bool { return other == f })
}

// sweep settles what the library had no use for, on all connections of the peer.
func (a *peerAccount) sweep(now time.Time) {
	a.mu.Lock()
	flows := slices.Clone(a.flows)
	a.mu.Unlock()
	for _, f := range flows {
		f.sweep(now)
	}
}

// sweep settles it for all peers that are connected.
func (c *peerSet) sweep(now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, ct := range c.byName {
		if len(ct.conns) > 0 {
			c.f.s.trusted.account(ct.name).sweep(now)
		}
	}
}

// resetCredit takes back what the peer has earned.
func (a *peerAccount) resetCredit() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.verified = 0
}

// isSettled says whether nothing is open.
func (a *peerAccount) isSettled() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.unverified == 0
}

// addVerified notes n bytes that were right.
func (a *peerAccount) addVerified(n int64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.verified += n
}
