package p2p

import (
	"bytes"
	"context"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
)

// A peer that forwards a challenge is about to report this node to a copy. Before responding, the node sends that peer
// its own "copies" request (a reverse query), so it knows the copy by the time the copy knows it.

const (
	// reverseQueryTimeout limits how long a reverse query may delay an "instance" response.
	reverseQueryTimeout = time.Second
	// reverseQueryPrefix marks the challenge of a reverse query. The response to such a challenge never waits for a
	// pending query, or copies would deadlock.
	reverseQueryPrefix = "back"
)

// copyQuery is a pending "copies" request.
type copyQuery struct {
	to        peer.ID
	challenge challenge
	done      chan struct{}
}

func (c challenge) isReverse() bool { return bytes.HasPrefix(c[:], []byte(reverseQueryPrefix)) }

// begin registers a query to a peer, which is pending until end is called.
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

// reverseQuery sends a "copies" request to the peer that forwarded a challenge, or waits for such a request in flight.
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

// nextReverseQuery returns either a newly registered query to send to the peer, or a pending query to wait for. It
// returns neither if the challenge is this node's own, if the peer recently reported a copy, or if an ordinary query
// is pending, whose response the copy may be delaying.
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
