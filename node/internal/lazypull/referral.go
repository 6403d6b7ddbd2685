package lazypull

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// Nodes that start an image at the same time need the same pieces. A holder gives a piece to one of them, and
// refers the next few to that one. Those are not referred to in turn: answers come in order, so they could wait in a circle.
const (
	// referralTTL is how long after a piece was given that is done.
	referralTTL = 10 * time.Second
	fanOut      = 8
	// busyHolderDelay is how long the fetch of the rest then leaves the holder to the starts of others.
	busyHolderDelay = 3 * time.Second
	// slowPeerCooldown is how long no piece is asked of a taker that was too slow with one.
	slowPeerCooldown = time.Minute
	// maxServedPieces bounds the pieces that are remembered for it.
	maxServedPieces = 4096
)

type servedPiece struct {
	to       peer.ID
	at       time.Time
	referred int
}

// referral is an answer that names another taker.
type referral struct{ to peer.ID }

func (r referral) Error() string { return "it is to be asked of " + r.to.String() }

// refer notes who asks for a piece, and tells whom to ask in this node's place; "": nobody.
func (g *pieceServer) refer(taker peer.ID, q request) peer.ID {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.served == nil || len(g.served) >= maxServedPieces {
		g.served = map[request]servedPiece{}
	}
	last := g.served[q]
	if time.Since(last.at) > referralTTL || last.referred == fanOut || last.to == taker || !slices.Contains(g.streams, last.to) {
		g.served[q] = servedPiece{to: taker, at: time.Now()}
		return ""
	}
	last.referred++
	g.served[q] = last
	return last.to
}

// relayPiece gives a piece of a layer that this node is starting itself. It waits for one that is on its way.
func (s *Starter) relayPiece(layer digest.Digest, piece int) ([]byte, error) {
	var c *pendingLayer
	s.mu.Lock()
	for _, one := range s.pending {
		if one.blob() == layer && one.layout != nil && piece >= 0 && piece < one.layout.NumPieces() {
			c = one
		}
	}
	s.mu.Unlock()
	if c == nil {
		return nil, errdefs.ErrNotFound
	}
	ctx, cancel := context.WithTimeout(s.ctx, responseTimeout/2)
	defer cancel()
	s.downloader.await(ctx, c, piece)
	return s.readPiece(c, piece)
}

// await waits for a piece if it is wanted.
func (t *downloader) await(ctx context.Context, c *pendingLayer, piece int) {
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

// followReferral has a piece be asked of the taker to whom a holder refers. It is false if the holder had no right to.
func (t *downloader) followReferral(holder peer.ID, w *wantedPiece, to peer.ID) bool {
	t.mu.Lock()
	if w.via != "" {
		t.mu.Unlock()
		return false
	}
	w.clearRequest(holder)
	w.via, w.noReferral = to, time.Now().Before(t.cooldown[to]) || time.Since(t.failedReferrals[to]) < slowPeerCooldown || len(t.streams) >= maxServedStreams
	follows := !w.noReferral
	t.wake()
	t.mu.Unlock()
	time.AfterFunc(busyHolderDelay, t.s.deps.Transfers.ReadPriority.BeginRead())
	if follows {
		t.connect(to)
	}
	return true
}

// failReferral notes that the taker to whom a piece was referred has not given it. The caller holds mu.
func (t *downloader) failReferral(w *wantedPiece) {
	if w.via != "" && !w.noReferral {
		maps.DeleteFunc(t.failedReferrals, func(_ peer.ID, at time.Time) bool { return time.Since(at) > slowPeerCooldown })
		t.failedReferrals[w.via], w.noReferral = time.Now(), true
	}
}
