package p2p

import (
	"bytes"
	"context"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
)

// A peer that passes a challenge on is about to tell a copy of this node. It is asked back
// before it gets the answer, so that the copy is known here by the time that it knows
// this node.

const (
	// reverseQueryTimeout bounds how long an answer is held back for that.
	reverseQueryTimeout = time.Second
	// reverseQueryPrefix begins the challenge of who asks back. The answer to it waits for no
	// question that is under way already, or several copies would wait for each other.
	reverseQueryPrefix = "back"
)

// copyQuery is one about copies that a peer has yet to answer.
type copyQuery struct {
	to        peer.ID
	challenge challenge
	done      chan struct{}
}

func (c challenge) isReverse() bool { return bytes.HasPrefix(c[:], []byte(reverseQueryPrefix)) }

// begin remembers that a peer is asked, until end is called.
func (c *copyTracker) begin(to peer.ID) *copyQuery {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.beginLocked(to, newChallenge())
}

func (c *copyTracker) beginLocked(to peer.ID, said challenge) *copyQuery {
	q := &copyQuery{to, said, make(chan struct{})}
	c.pending[said] = q
	return q
}

func (c *copyTracker) end(q *copyQuery) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.pending, q.challenge)
	close(q.done)
}

// reverseQuery asks a peer that passed a challenge on, or waits for who does so already.
func (h *Host) reverseQuery(ctx context.Context, id peer.ID, heard challenge) {
	ctx, cancel := context.WithTimeout(ctx, reverseQueryTimeout)
	defer cancel()
	switch ask, wait := h.copies.nextReverseQuery(id, heard); {
	case ask != nil:
		h.runCopyQuery(ctx, ask)
		if deadline, _ := ctx.Deadline(); !time.Now().Before(deadline) {
			h.copies.enqueue(id) // the link is slow: once more, with nobody waiting
		}
	case wait != nil:
		select {
		case <-wait.done:
		case <-ctx.Done():
		}
	}
}

// nextReverseQuery gives the question that a challenge calls for, which is begun, or the one to wait for.
// There is neither if the challenge is this node's own, come over another connection, if the peer
// told of a copy lately, or if this node asks of its own accord: the copy may hold that answer back.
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
	said := newChallenge()
	copy(said[:], reverseQueryPrefix)
	return c.beginLocked(id, said), nil
}
