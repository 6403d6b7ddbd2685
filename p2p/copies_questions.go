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
	// askBackWithin bounds how long an answer is held back for that.
	askBackWithin = time.Second
	// askBackMark begins the challenge of who asks back. The answer to it waits for no
	// question that is under way already, or several copies would wait for each other.
	askBackMark = "back"
)

// question is one about copies that a peer has yet to answer.
type question struct {
	to   peer.ID
	said challenge
	done chan struct{}
}

func (c challenge) asksBack() bool { return bytes.HasPrefix(c[:], []byte(askBackMark)) }

// begin remembers that a peer is asked, until end is called.
func (c *copies) begin(to peer.ID) *question {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.beginLocked(to, newChallenge())
}

func (c *copies) beginLocked(to peer.ID, said challenge) *question {
	q := &question{to, said, make(chan struct{})}
	c.said[said] = q
	return q
}

func (c *copies) end(q *question) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.said, q.said)
	close(q.done)
}

// askBack asks a peer that passed a challenge on, or waits for who does so already.
func (h *Host) askBack(ctx context.Context, id peer.ID, heard challenge) {
	ctx, cancel := context.WithTimeout(ctx, askBackWithin)
	defer cancel()
	switch ask, wait := h.copies.nextAskBack(id, heard); {
	case ask != nil:
		h.askForCopies(ctx, ask)
		if deadline, _ := ctx.Deadline(); !time.Now().Before(deadline) {
			h.copies.meet(id) // the link is slow: once more, with nobody waiting
		}
	case wait != nil:
		select {
		case <-wait.done:
		case <-ctx.Done():
		}
	}
}

// nextAskBack gives the question that a challenge calls for, which is begun, or the one to wait for.
// There is neither if the challenge is this node's own, come over another connection, if the peer
// told of a copy lately, or if this node asks of its own accord: the copy may hold that answer back.
func (c *copies) nextAskBack(id peer.ID, heard challenge) (ask, wait *question) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.said[heard] != nil {
		return nil, nil
	}
	for _, s := range c.seen {
		if s.By == id && time.Since(s.Seen) < lookAgain {
			return nil, nil
		}
	}
	for _, q := range c.said {
		if q.to != id {
			continue
		}
		if heard.asksBack() || !q.said.asksBack() {
			return nil, nil
		}
		wait = q
	}
	if wait != nil {
		return nil, wait
	}
	said := newChallenge()
	copy(said[:], askBackMark)
	return c.beginLocked(id, said), nil
}
