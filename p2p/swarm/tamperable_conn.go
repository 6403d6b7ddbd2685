package swarm

import (
	"net"

	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// A tamperable is a connection that may drop encryption once the peer is trusted, after which a third party could
// alter its data.
type tamperable interface {
	// Trust records that the peer sent valid data, and allows it to send unencrypted.
	Trust()
	// Doubt is called after corrupt data and reports whether a third party could have altered it. If so, later
	// connections stay encrypted, and the peer is retried instead of blamed.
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

// reportPeer passes e to Config.Observe, unless e is a protocol violation that a third party could have caused.
func (s *Swarm) reportPeer(c net.Conn, peer string, e swarmdefs.Event) {
	if e.Kind != swarmdefs.Garbage || !suspectTampering(c) {
		s.cfg.Observe(peer, e)
	}
}

// Trust tells the wrapped connection that the peer sent valid data and may send unencrypted. It implements tamperable.
func (v *inboundConn) Trust() { trustConn(v.Conn) }

// Doubt reports whether corrupt data could have been altered in transit by a third party. It implements tamperable.
func (v *inboundConn) Doubt() bool { return suspectTampering(v.Conn) }

// Trust tells the wrapped connection that the peer sent valid data and may send unencrypted. It implements tamperable.
func (m *meteredConn) Trust() { trustConn(m.Conn) }

// Doubt reports whether corrupt data could have been altered in transit by a third party. It implements tamperable.
func (m *meteredConn) Doubt() bool { return suspectTampering(m.Conn) }

// Trust tells the wrapped connection that the peer sent valid data and may send unencrypted. It implements tamperable.
func (w *wireConn) Trust() { trustConn(w.Conn) }

// Doubt reports whether corrupt data could have been altered in transit by a third party. If so, it closes the
// connection, so that the peer is redialled. It implements tamperable.
func (w *wireConn) Doubt() bool {
	if !suspectTampering(w.Conn) {
		return false
	}
	w.s.log.Debug("corrupt data may have been altered in transit", "peer", w.addr.peer, "infohash", w.addr.ih)
	w.flow.close()
	w.s.trusted.resetProven(w.addr.peer)
	w.closeCorrupt()
	return true
}

// connOf returns the fetch's connection to a dockchain peer, or nil.
func (f *fetch) connOf(peer string) tamperable {
	if w := f.s.wires.newest(peerAddr{f.job.Infohash, peer}); w != nil {
		return w
	}
	return nil
}
