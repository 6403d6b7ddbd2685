package swarm

import (
	"net"
	"net/netip"
	"slices"
)

// A Class is a category of peers with its own rate limits.
type Class uint8

// The classes of peers.
const (
	// LAN is any peer on a directly attached private network.
	LAN Class = iota
	// Node is a dockchain node outside the LAN.
	Node
	// Client is a standard BitTorrent client outside the LAN.
	Client
	// Relay is a dockchain node reached through a relay.
	Relay
	// NumClasses is the number of peer classes, for sizing arrays that a Class indexes.
	NumClasses
)

var classNames = [NumClasses]string{"lan", "node", "client", "relay"}

// String names a class as configuration, commands and metrics do.
func (c Class) String() string {
	if c < NumClasses {
		return classNames[c]
	}
	return "unknown"
}

// Classes returns all classes in order.
func Classes() []Class { return []Class{LAN, Node, Client, Relay} }

// ClassNamed finds a class by its name.
func ClassNamed(name string) (Class, bool) {
	i := slices.Index(classNames[:], name)
	return Class(max(i, 0)), i >= 0
}

// routedConn is optionally implemented by the streams of Config.Dial and Swarm.Accept. Via returns the remote IP, if
// known, and whether the stream is relayed.
type routedConn interface {
	Via() (addr netip.Addr, relayed bool)
}

// classOf returns the class of a connection. ours is true for dockchain peers.
func (s *Swarm) classOf(c net.Conn, ours bool) Class {
	addr, relayed := remoteIP(c)
	if _, stream := c.(routedConn); stream || ours {
		return s.ClassOf(addr, relayed)
	}
	return s.ClientAt(addr)
}

// remoteIP returns c's remote IP, if known, and whether c is relayed.
func remoteIP(c net.Conn) (addr netip.Addr, relayed bool) {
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
	if !ok || m.class == LAN {
		return false
	}
	addr, relayed := remoteIP(m.Conn)
	return relayed || !addr.IsLoopback()
}

// ClientAt returns the class of a standard BitTorrent client at addr.
func (s *Swarm) ClientAt(addr netip.Addr) Class {
	if class := s.ClassOf(addr, false); class != Node {
		return class
	}
	return Client
}

// ClassOf returns the class of a dockchain node at addr or behind a relay.
func (s *Swarm) ClassOf(addr netip.Addr, relayed bool) Class {
	switch {
	case relayed:
		return Relay
	case s.lan.Has(addr), s.cfg.LoopbackIsLAN && addr.IsLoopback():
		return LAN
	}
	return Node
}
