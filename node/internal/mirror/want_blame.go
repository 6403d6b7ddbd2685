package mirror

import (
	"net"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
)

// contribution describes how a neighbour sent part of a blob, for assigning blame if the blob is corrupt.
type contribution struct {
	via  peer.ID  // the peer whose unverified data the sender relays; "" if the sender names none
	conn net.Conn // the latest connection over which the peer sent the blob
}

// plaintextConn is a connection that can switch to unencrypted transfer. See "Plain streams" in package p2p.
type plaintextConn interface {
	Trust()
	Doubt() bool
}

func trustConn(c net.Conn) {
	if d, ok := c.(plaintextConn); ok {
		d.Trust()
	}
}

// recordSource records the neighbour behind p as a sender of the blob.
func (w *Want) recordSource(p *NeighbourReader) {
	if w.sources == nil {
		w.sources = map[peer.ID]contribution{}
	}
	w.sources[p.Peer] = contribution{via: p.via, conn: p.conn}
}

// relayedPeer returns the peer from which the unverified data originates, or "".
func (w *Want) relayedPeer() peer.ID {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.via
}

// OnReceived resets the count of consecutive stalled peers. Call it when a nearby node sends part of the blob.
func (w *Want) OnReceived() { w.failures = 0 }

// OnVerified records that the data from neighbours proved valid, and marks its senders as verified.
func (w *Want) OnVerified() {
	for p := range w.sources {
		w.site.health.markVerified(p)
	}
	w.resetSources()
}

// OnCorrupt penalizes the nearby nodes that sent a blob which failed verification. A sole sender that named no other
// source is avoided for a long time. A node that only forwarded the data, or was one of several senders, may be
// innocent. It gets that penalty only the second time.
func (w *Want) OnCorrupt() {
	health := w.site.health
	for p, g := range w.sources {
		if d, ok := g.conn.(plaintextConn); ok && d.Doubt() {
			continue // plaintext may have been altered in transit; the retry is encrypted
		}
		switch {
		case len(w.sources) == 1 && g.via == "" || health.isSuspect(p):
			health.markCorrupt(p, corruptCooldown)
			w.corruptPeers = append(w.corruptPeers, p)
		case g.via != "":
			health.markSuspect(p)
			health.markCorrupt(g.via, accusedCooldown)
		default:
			health.markSuspect(p)
			health.markCorrupt(p, accusedCooldown)
		}
	}
	w.resetSources()
}

// resetSources forgets which neighbours sent data for the blob.
func (w *Want) resetSources() {
	w.sources = nil
	w.update(func() { w.via = "" })
}

// SkipNeighbours makes the rest of the download bypass neighbours.
func (w *Want) SkipNeighbours() { w.failures = maxNeighbourFailures }

// AskAll makes later requests for the blob include nearby nodes that were slow or unresponsive. Call it when the
// registry cannot deliver the blob.
func (w *Want) AskAll() {
	w.scope, w.failures, w.slowHolders = allNeighbours, 0, 0
	w.update(func() { w.failedPeers = nil })
}

// candidates returns the neighbours to query for the blob.
func (w *Want) candidates() []peer.ID {
	all := w.site.neighbours(w.scope)
	if w.terms.expected.NeedsLogin() {
		all = w.site.membersIn(w.scope)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.DeleteFunc(all, func(p peer.ID) bool { return w.failedPeers[p] })
}

// isMisled reports whether names, the peers to which p redirected this node, include one that sent corrupt data. If
// so, p is worth asking again: it will detect the corruption too, and may then download from the registry. It returns
// true at most once for each p.
func (w *Want) isMisled(p peer.ID, names []peer.ID) bool {
	if slices.Contains(w.misled, p) || !slices.ContainsFunc(names, func(named peer.ID) bool { return slices.Contains(w.corruptPeers, named) }) {
		return false
	}
	w.misled = append(w.misled, p)
	return true
}

// markFailed excludes neighbours that offered the blob, but neither sent it nor redirected to a working source.
func (w *Want) markFailed(from []peer.ID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.failedPeers == nil {
		w.failedPeers = map[peer.ID]bool{}
	}
	for _, p := range from {
		w.failedPeers[p] = true
	}
}
