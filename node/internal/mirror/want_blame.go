package mirror

import (
	"net"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
)

// contribution is how a neighbour gave a part of a blob.
type contribution struct {
	origin peer.ID  // whom it had that from, as it says; "" where it vouched for it
	conn   net.Conn // the last one
}

// plaintextConn is a connection that may come to be without a cipher: see package p2p, "Plain
// streams".
type plaintextConn interface {
	Trust()
	Doubt() bool
}

func trustConn(c net.Conn) {
	if d, ok := c.(plaintextConn); ok {
		d.Trust()
	}
}

// recordSource notes who gives.
func (w *Want) recordSource(p *NeighbourReader) {
	if w.sources == nil {
		w.sources = map[peer.ID]contribution{}
	}
	w.sources[p.Peer] = contribution{origin: p.origin, conn: p.conn}
}

// relayOrigin is whom bytes came from that nobody proved yet.
func (w *Want) relayOrigin() peer.ID {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.origin
}

// OnReceived notes that a neighbour gave something.
func (w *Want) OnReceived() { w.failures = 0 }

// OnVerified notes that the blob is proven, with all that neighbours gave of it.
func (w *Want) OnVerified() {
	for p := range w.sources {
		w.site.health.markVerified(p)
	}
	w.resetSources()
}

// OnCorrupt notes that what neighbours gave of the blob was something else. Who gave it alone and
// vouched for it is left out for long. Who passed it on, or gave a part, may have done so in
// good faith: once.
func (w *Want) OnCorrupt() {
	health := w.site.health
	for p, g := range w.sources {
		if d, ok := g.conn.(plaintextConn); ok && d.Doubt() {
			continue // it may have been done on the way: the next bytes come encrypted
		}
		switch {
		case len(w.sources) == 1 && g.origin == "" || health.isSuspect(p):
			health.markCorrupt(p, corruptCooldown)
			w.corruptPeers = append(w.corruptPeers, p)
		case g.origin != "":
			health.markSuspect(p)
			health.markCorrupt(g.origin, accusedCooldown)
		default:
			health.markSuspect(p)
			health.markCorrupt(p, accusedCooldown)
		}
	}
	w.resetSources()
}

// resetSources has the blob begin with no bytes of neighbours.
func (w *Want) resetSources() {
	w.sources = nil
	w.update(func() { w.origin = "" })
}

// SkipNeighbours has neighbours asked no more.
func (w *Want) SkipNeighbours() { w.failures = maxNeighbourFailures }

// candidates are the neighbours to ask for the blob.
func (w *Want) candidates() []peer.ID {
	all := w.site.neighbours()
	if w.visibility.current() == AudienceAuthenticated {
		all = w.site.Members()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.DeleteFunc(all, func(p peer.ID) bool { return w.failedPeers[p] })
}

// isMisled reports, once for each neighbour, whether it names somebody who gave wrong bytes here. It will
// find that out too, and may then be the one who asks the registry.
func (w *Want) isMisled(p peer.ID, names []peer.ID) bool {
	if slices.Contains(w.misled, p) || !slices.ContainsFunc(names, func(named peer.ID) bool { return slices.Contains(w.corruptPeers, named) }) {
		return false
	}
	w.misled = append(w.misled, p)
	return true
}

// markFailed leaves neighbours out that said they had the blob, or would bring it, and neither gave
// it nor knew who does.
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
