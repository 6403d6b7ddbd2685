package swarm

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Request credit. A peer may have one unverified piece outstanding, plus a fraction of the valid bytes that it has
// sent. This bounds the garbage that a peer can deliver once it is trusted. A piece counts from its request until it
// is hashed, except while it waits for parts from other peers.
//
// The fraction grows with latency. A nearby peer stays busy with little in flight, whereas each increase costs a
// distant peer a round trip.

const (
	// minCreditRatio limits the unverified data requested from a peer with very low latency, as a fraction of the
	// valid bytes that the peer has sent.
	minCreditRatio = 1. / 32
	// fullCreditDelay is the latency at which a peer may have as many unverified bytes outstanding as it has sent
	// valid bytes. Peers with lower latency get a smaller fraction.
	fullCreditDelay = 64 * time.Millisecond
)

// creditRatio returns how much unverified data may be requested from a peer, as a fraction of the valid bytes that it
// has sent. The fraction grows with the peer's latency, delay, up to 1.
func creditRatio(delay time.Duration) float64 {
	return min(max(float64(delay)/float64(fullCreditDelay), minCreditRatio), 1)
}

// A peerAccount limits a peer's unverified data in proportion to the valid data that it has sent.
type peerAccount struct {
	hasher *batchHasher // verifies pieces; flushed when requests wait for it; may be nil
	// blockTime is the nanoseconds from the request of the latest block to its last byte, or 0 before the first.
	blockTime atomic.Int64

	mu         sync.Mutex
	verified   int64       // bytes from the peer that passed the hash check
	unverified int64       // bytes requested or awaiting verification
	waiting    []requester // connections with held-back requests
	flows      []*flow     // pending requests and latency of each open connection
}

// available returns how many more bytes may be requested from the peer. piece is the piece length. share is the
// fraction of the peer's verified bytes that may be outstanding in addition to one piece.
func (a *peerAccount) available(piece int64, share float64) int64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.free(piece, share)
}

func (a *peerAccount) free(piece int64, share float64) int64 {
	return piece + int64(share*float64(a.verified)) - a.unverified
}

// allow reports whether requesting n more bytes keeps the peer within its limit of unverified data. The limit derives
// from the piece length (piece) and a fraction (share) of the peer's verified bytes. others is the bytes already about
// to be requested. After a refusal, on.resume is called when there is room again.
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

// addUnverified adds n to the bytes that are requested from the peer or await their hash check. If n is negative, the
// peer's connections retry their delayed requests.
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

// addFlow registers f, which tracks the pending requests of a new connection to the peer.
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

// sweep stops counting blocks that were discarded as duplicates against the peer's limit of unverified bytes. It
// covers all connections to the peer.
func (a *peerAccount) sweep(now time.Time) {
	a.mu.Lock()
	flows := slices.Clone(a.flows)
	a.mu.Unlock()
	for _, f := range flows {
		f.sweep(now)
	}
}

// sweep stops counting blocks that were discarded as duplicates against each connected peer's limit of unverified
// bytes.
func (c *peerSet) sweep(now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, ct := range c.byName {
		if len(ct.conns) > 0 {
			c.f.s.trusted.account(ct.name).sweep(now)
		}
	}
}

// resetCredit forgets the valid data that the peer has sent, so that its limit of unverified data returns to that of a
// new peer.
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
