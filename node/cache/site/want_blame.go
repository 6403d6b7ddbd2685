package site

import (
	"net"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
)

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

// addStream records that p sends a part of the blob on c, and returns all such streams.
func (w *Want) addStream(p peer.ID, c net.Conn) []plaintextConn {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.streams == nil {
		w.streams = map[peer.ID][]plaintextConn{}
	}
	if d, ok := c.(plaintextConn); ok {
		w.streams[p] = append(w.streams[p], d)
	}
	return w.streams[p]
}

// doubtStreams reports whether any of the neighbour's streams was unencrypted. If so, the next ones are encrypted.
func (p *NeighbourReader) doubtStreams() bool {
	p.want.mu.Lock()
	delete(p.want.streams, p.Peer) // they excuse no later mismatch
	p.want.mu.Unlock()
	return slices.ContainsFunc(p.streams, plaintextConn.Doubt)
}

// relayedPeer returns the peer from which the unverified data originates, or "".
func (w *Want) relayedPeer() peer.ID {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.via
}

// SetVia records the peer from which the unverified data originates.
func (w *Want) SetVia(p peer.ID) { w.update(func() { w.via = p }) }

// markVerified records that the neighbour's data has matched the digest.
func (p *NeighbourReader) markVerified() {
	p.verified = true
	p.want.site.health.markVerified(p.Peer)
}

// markCorrupt records that the neighbour has sent wrong bytes, and avoids it for a long time. A relay may have been
// deceived itself, so it gets that penalty only the second time. The source that it names is avoided for this blob
// alone, because the relay may have had several.
func (p *NeighbourReader) markCorrupt() {
	w, health := p.want, p.want.site.health
	p.requestCheck()
	wasPlaintext := p.doubtStreams()
	if wasPlaintext {
		return // plaintext may have been altered in transit; the retry is encrypted
	}
	if p.via != "" && !health.isSuspect(p.Peer) {
		health.markSuspect(p.Peer)
		w.markFailed([]peer.ID{p.via})
		return
	}
	health.markCorrupt(p.Peer, corruptCooldown)
	w.corruptPeers = append(w.corruptPeers, p.Peer)
}

// AskAll makes later requests for the blob include nearby nodes that were slow or unresponsive. Call it when the
// registry cannot deliver the blob.
func (w *Want) AskAll() {
	w.scope = AllNeighbours
	w.failures.Store(0)
	w.slowHolders.Store(0)
	w.update(func() { w.failedPeers = nil })
}

// candidates returns the neighbours to query for the blob.
func (w *Want) candidates() []peer.ID {
	all := w.site.neighbours(w.scope)
	if w.terms.Expected.NeedsLogin() || w.membersOnly {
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
