package lazypull

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

// Nodes that start an image at the same time need the same pieces. A holder sends a piece to one of them, and refers
// the next few to that node. Referrals are not chained: responses arrive in order, so a chain could deadlock.
const (
	// referralTTL is how long after serving a piece to a peer this node redirects requests for it to that peer.
	referralTTL = 10 * time.Second
	fanOut      = 8
	// busyHolderDelay is how long background downloads pause after a peer has redirected a piece request. That leaves
	// the peer's bandwidth to containers that are starting on other nodes.
	busyHolderDelay = 3 * time.Second
	// slowPeerCooldown is how long redirects to a peer are ignored after it was too slow to deliver a piece.
	slowPeerCooldown = time.Minute
	// maxServedPieces limits for how many layer pieces this node remembers the recipient, in order to redirect later
	// requests to that peer.
	maxServedPieces = 4096
)

type servedPiece struct {
	to       peer.ID
	at       time.Time
	referred int
}

// A referral is a response that redirects a piece request to another downloading peer.
type referral struct{ to peer.ID }

func (r referral) Error() string { return "redirected to " + r.to.String() }

// refer records that requester asked for the layer piece in q. It returns a peer that recently received that piece, to
// which the request should be redirected, or "" to serve it here.
func (ps *pieceServer) refer(requester peer.ID, q request) peer.ID {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	last, _ := ps.served.Get(q)
	exhausted := time.Since(last.at) > referralTTL || last.referred == fanOut
	if exhausted || last.to == requester || !slices.Contains(ps.streams, last.to) {
		ps.served.Set(q, servedPiece{to: requester, at: time.Now()})
		return ""
	}
	last.referred++
	ps.served.Set(q, last)
	return last.to
}

// relayPiece returns a piece of a layer that this node is itself pulling lazily. It waits briefly if the piece is
// still queued.
func (s *Starter) relayPiece(to peer.ID, layer digest.Digest, piece int) ([]byte, error) {
	s.mu.Lock()
	c := s.pendingBlob(layer)
	s.mu.Unlock()
	if c == nil || !c.isPiece(piece) || (c.claim != nil && (c.isResumed || !s.deps.Site.MayRelay(to, c.manifest, layer))) {
		return nil, api.ErrNotFound
	}
	ctx, cancel := context.WithTimeout(s.ctx, responseTimeout/2)
	defer cancel()
	s.downloader.await(ctx, c, piece)
	b, err := s.readPiece(c, piece)
	if _, ok := c.fromBlob.Load(piece); ok && c.claim != nil { // MayRelay knows only on what terms members have sent pieces
		return nil, api.ErrNotFound
	}
	return b, err
}

// await waits for a piece if it is in the download queue, and returns at once otherwise.
func (d *downloader) await(ctx context.Context, c *pendingLayer, piece int) {
	d.mu.Lock()
	w := d.find(c, piece)
	d.mu.Unlock()
	if w != nil {
		select {
		case <-w.done:
		case <-ctx.Done():
		}
	}
}

// followReferral handles the peer holder's response that piece w should be requested from another peer, to. It returns
// false if the request for w was redirected before.
func (d *downloader) followReferral(holder peer.ID, w *wantedPiece, to peer.ID) bool {
	d.mu.Lock()
	if w.via != "" {
		d.mu.Unlock()
		return false
	}
	w.clearRequest(holder)
	avoid := time.Now().Before(d.cooldown[to]) || time.Since(d.failedReferrals[to]) < slowPeerCooldown
	w.via, w.noReferral = to, avoid || len(d.streams) >= maxServedStreams
	follows := !w.noReferral
	d.wake()
	d.mu.Unlock()
	time.AfterFunc(busyHolderDelay, d.s.deps.ReadPriority.BeginRead())
	if follows {
		d.connect(to)
	}
	return true
}

// failReferral records that the request for piece w was redirected to a peer that then did not send it. The caller
// holds mu.
func (d *downloader) failReferral(w *wantedPiece) {
	if w.via != "" && !w.noReferral {
		maps.DeleteFunc(d.failedReferrals, func(_ peer.ID, at time.Time) bool {
			return time.Since(at) > slowPeerCooldown
		})
		d.failedReferrals[w.via], w.noReferral = time.Now(), true
	}
}
