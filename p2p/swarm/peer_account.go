package swarm

import (
	"slices"
	"sync"
	"time"
)

// Request credit. A peer may have one unverified piece outstanding, plus a fraction of the valid bytes that it has
// sent. This bounds the garbage that a peer can deliver once it is trusted. A piece counts from its request until it
// is hashed, except while it waits for parts from other peers.
//
// The fraction grows with latency. A nearby peer stays busy with little in flight, whereas each increase costs a
// distant peer a round trip.

const (
	// minCreditRatio is the result of creditRatio for the lowest latencies.
	minCreditRatio = 1. / 32
	// fullCreditDelay is the latency at which a peer's credit equals all the valid bytes that it has sent.
	fullCreditDelay = 64 * time.Millisecond
)

// creditRatio returns the fraction of a peer's verified bytes that may be outstanding, given its latency.
func creditRatio(delay time.Duration) float64 {
	return min(max(float64(delay)/float64(fullCreditDelay), minCreditRatio), 1)
}

// A peerAccount limits a peer's unverified data in proportion to the valid data that it has sent.
type peerAccount struct {
	hasher *batchHasher // flushed when requests wait for verification; may be nil

	mu         sync.Mutex
	verified   int64       // bytes that verified
	unverified int64       // bytes requested or awaiting verification
	waiting    []requester // connections with held-back requests
	flows      []*flow     // one per open connection
}

// available returns how many more bytes may be requested, given the piece length and credit ratio.
func (a *peerAccount) available(piece int64, share float64) int64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.free(piece, share)
}

func (a *peerAccount) free(piece int64, share float64) int64 {
	return piece + int64(share*float64(a.verified)) - a.unverified
}

// allow reports whether n bytes may be requested on top of others, the bytes about to be requested. If not, on is
// resumed when credit is freed.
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

// addUnverified adds n to the unverified bytes. A negative n resumes the waiting connections.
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

// addFlow registers the flow of a new connection.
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

// sweep frees the credit held by discarded duplicate blocks on all of the peer's connections.
func (a *peerAccount) sweep(now time.Time) {
	a.mu.Lock()
	flows := slices.Clone(a.flows)
	a.mu.Unlock()
	for _, f := range flows {
		f.sweep(now)
	}
}

// sweep frees the credit held by discarded duplicate blocks for all connected peers.
func (c *peerSet) sweep(now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, ct := range c.byName {
		if len(ct.conns) > 0 {
			c.f.s.trusted.account(ct.name).sweep(now)
		}
	}
}

// resetCredit revokes the request credit that the peer has earned.
func (a *peerAccount) resetCredit() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.verified = 0
}

// isSettled reports whether the peer has no unverified bytes.
func (a *peerAccount) isSettled() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.unverified == 0
}

// addVerified credits the peer with n verified bytes.
func (a *peerAccount) addVerified(n int64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.verified += n
}
