package swarm

import (
	"net"
	"net/netip"

	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// routedConn is optionally implemented by the streams of Config.Dial and Swarm.Accept. Via returns the remote IP, if
// known, and whether the stream is relayed.
type routedConn interface {
	Via() (addr netip.Addr, relayed bool)
}

// classOf returns the class of a connection. ours is true for dockchain peers.
func (s *Swarm) classOf(c net.Conn, ours bool) swarmdefs.Class {
	addr, relayed := remoteIP(c)
	if _, stream := c.(routedConn); stream || ours {
		return s.ClassOf(addr, relayed)
	}
	return s.ClientAt(addr)
}

// remoteIP returns c's remote IP, if known, and whether c is relayed.
func remoteIP(c net.Conn) (addr netip.Addr, relayed bool) {
	if v, ok := c.(*inboundConn); ok {
		c = v.Conn
	}
	if v, ok := c.(routedConn); ok {
		return v.Via()
	}
	if a, ok := c.RemoteAddr().(*net.TCPAddr); ok {
		addr = a.AddrPort().Addr()
	}
	return addr, false
}

// isWAN reports whether a metered connection goes beyond loopback and the LAN.
func isWAN(c net.Conn) bool {
	if v, ok := c.(*inboundConn); ok {
		c = v.Conn
	}
	m, ok := c.(*meteredConn)
	if !ok || m.class == swarmdefs.LAN {
		return false
	}
	addr, relayed := remoteIP(m.Conn)
	return relayed || !addr.IsLoopback()
}

// ClientAt returns the class of a standard BitTorrent client at addr.
func (s *Swarm) ClientAt(addr netip.Addr) swarmdefs.Class {
	if class := s.ClassOf(addr, false); class != swarmdefs.Node {
		return class
	}
	return swarmdefs.Client
}

// ClassOf returns the class of a dockchain node at addr or behind a relay.
func (s *Swarm) ClassOf(addr netip.Addr, relayed bool) swarmdefs.Class {
	switch {
	case relayed:
		return swarmdefs.Relay
	case s.lan.Has(addr), s.cfg.LoopbackIsLAN && addr.IsLoopback():
		return swarmdefs.LAN
	}
	return swarmdefs.Node
}
