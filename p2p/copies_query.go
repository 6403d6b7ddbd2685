package p2p

import (
	"bytes"
	"context"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
)

// When two nodes run with the same key, one may find out by having a common peer forward a challenge to the other.
// Before the challenged node responds, it asks that peer the same question. This is called a reverse query. It lets
// both nodes learn of each other at the same time.

const (
	// reverseQueryTimeout limits how long this node delays its response to a peer's check for duplicate nodes (nodes
	// with the same key), while it runs the same check through that peer.
	reverseQueryTimeout = time.Second
	// reverseQueryPrefix starts the nonce of a check for duplicate nodes (nodes with the same key) that was triggered
	// by another node's check. The receiver answers it without waiting for its own pending check, or the two nodes
	// would deadlock.
	reverseQueryPrefix = "back"
)

// copyQuery is a pending request that asks a peer for other nodes running with this node's key.
type copyQuery struct {
	to        peer.ID
	challenge challenge
	done      chan struct{}
}

func (c challenge) isReverse() bool { return bytes.HasPrefix(c[:], []byte(reverseQueryPrefix)) }

// begin registers a request that asks a peer for other nodes running with this node's key. The request is pending
// until end is called.
func (c *copyTracker) begin(to peer.ID) *copyQuery {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.beginLocked(to, newChallenge())
}

func (c *copyTracker) beginLocked(to peer.ID, nonce challenge) *copyQuery {
	q := &copyQuery{to, nonce, make(chan struct{})}
	c.pending[nonce] = q
	return q
}

func (c *copyTracker) end(q *copyQuery) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.pending, q.challenge)
	close(q.done)
}

// reverseQuery asks peer id whether another node runs with this node's key, or waits for such a request in flight. It
// is called when that peer forwards a nonce (the parameter heard) for this node to sign, which suggests that such a
// node is running the same check.
func (h *Host) reverseQuery(ctx context.Context, id peer.ID, heard challenge) {
	ctx, cancel := context.WithTimeout(ctx, reverseQueryTimeout)
	defer cancel()
	switch ask, wait := h.copies.nextReverseQuery(id, heard); {
	case ask != nil:
		h.runCopyQuery(ctx, ask)
		if deadline, _ := ctx.Deadline(); !time.Now().Before(deadline) {
			h.copies.enqueue(id) // slow link: retry in the background
		}
	case wait != nil:
		select {
		case <-wait.done:
		case <-ctx.Done():
		}
	}
}

// nextReverseQuery decides how to react when peer id forwards the challenge heard, which may come from a duplicate:
// another node with this node's key. It returns either ask, a new query for duplicates to send to that peer, or wait,
// a pending query to wait for.
//
// Both are nil if the challenge is this node's own, or if the peer recently reported a duplicate. They are also nil if
// waiting could deadlock, because the duplicate may be delaying its response to the pending query.
func (c *copyTracker) nextReverseQuery(id peer.ID, heard challenge) (ask, wait *copyQuery) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.pending[heard] != nil {
		return nil, nil
	}
	for _, s := range c.seen {
		if s.By == id && time.Since(s.Seen) < copyPollInterval {
			return nil, nil
		}
	}
	for _, q := range c.pending {
		if q.to != id {
			continue
		}
		if heard.isReverse() || !q.challenge.isReverse() {
			return nil, nil
		}
		wait = q
	}
	if wait != nil {
		return nil, wait
	}
	nonce := newChallenge()
	copy(nonce[:], reverseQueryPrefix)
	return c.beginLocked(id, nonce), nil
}
