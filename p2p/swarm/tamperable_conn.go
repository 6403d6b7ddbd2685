package swarm

import "net"

// A tamperable connection is one whose bytes somebody on the way can change, once the peer is
// trusted.
type tamperable interface {
	// Trust says that the peer sent something right. What it sends from now on may come by a
	// cheaper road, on which that is possible.
	Trust()
	// Doubt says that what came on it was wrong. True: that may have been done on the way.
	// Further connections to the peer are such that nobody can, and it is asked there
	// before it is blamed.
	Doubt() bool
}

func suspectTampering(c net.Conn) bool {
	d, ok := c.(tamperable)
	return ok && d.Doubt()
}

func trustConn(c net.Conn) {
	if d, ok := c.(tamperable); ok {
		d.Trust()
	}
}

// reportPeer tells of what a peer did on a connection, unless it is nonsense that may come
// from somebody else.
func (s *Swarm) reportPeer(c net.Conn, peer string, e Event) {
	if e.Kind != Garbage || !suspectTampering(c) {
		s.cfg.Observe(peer, e)
	}
}

// Trust implements doubtful.
func (v *inboundConn) Trust() { trustConn(v.Conn) }

// Doubt implements doubtful.
func (v *inboundConn) Doubt() bool { return suspectTampering(v.Conn) }

// Trust implements doubtful.
func (m *meteredConn) Trust() { trustConn(m.Conn) }

// Doubt implements doubtful.
func (m *meteredConn) Doubt() bool { return suspectTampering(m.Conn) }

// Trust implements doubtful.
func (w *wireConn) Trust() { trustConn(w.Conn) }

// Doubt implements doubtful; the peer is dialled anew.
func (w *wireConn) Doubt() bool {
	if !suspectTampering(w.Conn) {
		return false
	}
	w.s.log.Debug("wrong bytes may have been changed on the way", "peer", w.addr.peer, "infohash", w.addr.ih)
	w.flow.close()
	w.s.trusted.resetProven(w.addr.peer)
	go func() { _ = w.Close() }() // locks may be held
	return true
}

// connOf is the connection on which a peer of ours sends, nil if there is none.
func (f *fetch) connOf(peer string) tamperable {
	if w := f.s.wires.newest(peerAddr{f.job.Infohash, peer}); w != nil {
		return w
	}
	return nil
}
