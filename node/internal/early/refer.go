package early

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/problem"
)

// Nodes that start an image at the same time need the same pieces. A holder gives a piece to one of them, and
// refers the next few to that one. Those are not referred to in turn: answers come in order, so they could wait in a circle.
const (
	// referFor is how long after a piece was given that is done.
	referFor = 10 * time.Second
	fanOut   = 8
	// crowdedFor is how long the fetch of the rest then leaves the holder to the starts of others.
	crowdedFor = 3 * time.Second
	// shunFor is how long no piece is asked of a taker that was too slow with one.
	shunFor = time.Minute
	// maxGiven bounds the pieces that are remembered for it.
	maxGiven = 4096
)

type given struct {
	to       peer.ID
	at       time.Time
	referred int
}

// referral is an answer that names another taker.
type referral struct{ to peer.ID }

func (r referral) Error() string { return "it is to be asked of " + r.to.String() }

// refer notes who asks for a piece, and tells whom to ask in this node's place; "": nobody.
func (g *giver) refer(taker peer.ID, q question) peer.ID {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.given == nil || len(g.given) >= maxGiven {
		g.given = map[question]given{}
	}
	last := g.given[q]
	if time.Since(last.at) > referFor || last.referred == fanOut || last.to == taker || !slices.Contains(g.streams, last.to) {
		g.given[q] = given{to: taker, at: time.Now()}
		return ""
	}
	last.referred++
	g.given[q] = last
	return last.to
}

// passOn gives a piece of a layer that this node is starting itself. It waits for one that is on its way.
func (s *Starter) passOn(layer digest.Digest, piece int) ([]byte, error) {
	var c *coming
	s.mu.Lock()
	for _, one := range s.coming {
		if one.blob() == layer && one.layout != nil && piece >= 0 && piece < one.layout.NumPieces() {
			c = one
		}
	}
	s.mu.Unlock()
	if c == nil {
		return nil, problem.ErrNotFound
	}
	ctx, cancel := context.WithTimeout(s.ctx, silence/2)
	defer cancel()
	s.taker.await(ctx, c, piece)
	return s.readPiece(c, piece)
}

// await waits for a piece if it is wanted.
func (t *taker) await(ctx context.Context, c *coming, piece int) {
	t.mu.Lock()
	w := t.find(c, piece)
	t.mu.Unlock()
	if w != nil {
		select {
		case <-w.done:
		case <-ctx.Done():
		}
	}
}

// follow has a piece be asked of the taker to whom a holder refers. It is false if the holder had no right to.
func (t *taker) follow(holder peer.ID, w *want, to peer.ID) bool {
	t.mu.Lock()
	if w.via != "" {
		t.mu.Unlock()
		return false
	}
	w.notAskedOf(holder)
	w.via, w.insists = to, time.Now().Before(t.resting[to]) || time.Since(t.letDown[to]) < shunFor || len(t.links) >= maxGiving
	follows := !w.insists
	t.wake()
	t.mu.Unlock()
	time.AfterFunc(crowdedFor, t.s.Transfers.Reads.Waits())
	if follows {
		t.link(to)
	}
	return true
}

// giveUpOn notes that the taker to whom a piece was referred has not given it. The caller holds mu.
func (t *taker) giveUpOn(w *want) {
	if w.via != "" && !w.insists {
		maps.DeleteFunc(t.letDown, func(_ peer.ID, at time.Time) bool { return time.Since(at) > shunFor })
		t.letDown[w.via], w.insists = time.Now(), true
	}
}
