package swarm

import (
	"net"
	"net/netip"
	"slices"
)

// A Class is a kind of peers that has limits of its own.
type Class uint8

// The classes of peers.
const (
	// LAN: on a private network that this machine is directly attached to,
	// whatever it speaks.
	LAN Class = iota
	// Node: a node of ours beyond the LAN.
	Node
	// Client: an ordinary BitTorrent client beyond the LAN.
	Client
	// Relay: a node of ours that is reached through another one.
	Relay
	// NumClasses is how many there are.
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

// Classes are all of them, in order.
func Classes() []Class { return []Class{LAN, Node, Client, Relay} }

// ClassNamed finds a class by its name.
func ClassNamed(name string) (Class, bool) {
	i := slices.Index(classNames[:], name)
	return Class(max(i, 0)), i >= 0
}

// routedConn is what a stream of Config.Dial and Swarm.Accept may tell of the way it
// takes: the address at the other end of its connection, if that is known, and
// whether that is a relay's.
type routedConn interface {
	Via() (addr netip.Addr, relayed bool)
}

// classOf finds the class of a connection, of a peer of ours or of an ordinary
// client.
func (s *Swarm) classOf(c net.Conn, ours bool) Class {
	addr, relayed := remoteIP(c)
	if _, stream := c.(routedConn); stream || ours {
		return s.ClassOf(addr, relayed)
	}
	return s.ClientAt(addr)
}

// remoteIP is where a connection leads, as far as it tells.
func remoteIP(c net.Conn) (addr netip.Addr, relayed bool) {
	if v, ok := c.(routedConn); ok {
		return v.Via()
	}
	if a, ok := c.RemoteAddr().(*net.TCPAddr); ok {
		addr = a.AddrPort().Addr()
	}
	return addr, false
}

// isWAN says whether a connection that has a limiter leaves this machine and its networks.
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

// ClientAt finds the class of an ordinary client at an address.
func (s *Swarm) ClientAt(addr netip.Addr) Class {
	if class := s.ClassOf(addr, false); class != Node {
		return class
	}
	return Client
}

// ClassOf finds the class of a node of ours at an address, or behind a relay.
func (s *Swarm) ClassOf(addr netip.Addr, relayed bool) Class {
	switch {
	case relayed:
		return Relay
	case s.lan.Has(addr), s.cfg.LoopbackIsLAN && addr.IsLoopback():
		return LAN
	}
	return Node
}
