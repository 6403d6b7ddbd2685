package lan

import (
	"errors"
	"net"
	"net/netip"

	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
)

// A Group is a socket for an IPv4 or IPv6 multicast group. Other processes may share the port, and each receives every
// packet.
type Group struct {
	V6 bool

	to           *net.UDPAddr
	conn         *net.UDPConn
	join, leave  func(*net.Interface, net.Addr) error
	setInterface func(*net.Interface) error
	write        func(b []byte, from net.IP) error
	read         func(b []byte) (int, Arrival, error)
}

// An Arrival describes where a received packet came from.
type Arrival struct {
	From  netip.AddrPort
	Index int  // interface index, or 0 if unknown
	Alone bool // sent by unicast, so possibly from outside the LAN
}

// OpenGroup opens a socket for a multicast group. Call Join to receive packets. hops is the TTL of outgoing packets.
func OpenGroup(group netip.AddrPort, hops int) (*Group, error) {
	g := &Group{V6: group.Addr().Is6(), to: net.UDPAddrFromAddrPort(group)}
	// Given a multicast address, package net binds the wildcard address and shares the port.
	network, bind := "udp4", net.IPv4(224, 0, 0, 0)
	if g.V6 {
		network, bind = "udp6", net.ParseIP("ff02::")
	}
	var err error
	if g.conn, err = net.ListenUDP(network, &net.UDPAddr{IP: bind, Port: g.to.Port}); err != nil {
		return nil, err
	}
	if g.V6 {
		err = g.use6(ipv6.NewPacketConn(g.conn), hops)
	} else {
		err = g.use4(ipv4.NewPacketConn(g.conn), hops)
	}
	if err != nil {
		return nil, errors.Join(err, g.conn.Close())
	}
	return g, nil
}

func (g *Group) use4(c *ipv4.PacketConn, hops int) error {
	_ = c.SetControlMessage(ipv4.FlagInterface|ipv4.FlagDst, true) // unsupported on some systems
	g.join, g.leave, g.setInterface = c.JoinGroup, c.LeaveGroup, c.SetMulticastInterface
	g.read = func(b []byte) (int, Arrival, error) {
		n, cm, from, err := c.ReadFrom(b)
		a := Arrival{From: addrOf(from)}
		if cm != nil {
			a.Index, a.Alone = cm.IfIndex, cm.Dst != nil && !cm.Dst.IsMulticast()
		}
		return n, a, err
	}
	g.write = func(b []byte, from net.IP) error {
		var cm *ipv4.ControlMessage
		if from != nil {
			cm = &ipv4.ControlMessage{Src: from}
		}
		_, err := c.WriteTo(b, cm, g.to)
		return err
	}
	return errors.Join(c.SetMulticastTTL(hops), c.SetMulticastLoopback(true))
}

func (g *Group) use6(c *ipv6.PacketConn, hops int) error {
	_ = c.SetControlMessage(ipv6.FlagInterface|ipv6.FlagDst, true)
	g.join, g.leave, g.setInterface = c.JoinGroup, c.LeaveGroup, c.SetMulticastInterface
	g.read = func(b []byte) (int, Arrival, error) {
		n, cm, from, err := c.ReadFrom(b)
		a := Arrival{From: addrOf(from)}
		if cm != nil {
			a.Index, a.Alone = cm.IfIndex, cm.Dst != nil && !cm.Dst.IsMulticast()
		}
		return n, a, err
	}
	g.write = func(b []byte, from net.IP) error {
		var cm *ipv6.ControlMessage
		if from != nil {
			cm = &ipv6.ControlMessage{Src: from}
		}
		_, err := c.WriteTo(b, cm, g.to)
		return err
	}
	return errors.Join(c.SetMulticastHopLimit(hops), c.SetMulticastLoopback(true))
}

func addrOf(a net.Addr) netip.AddrPort {
	udp, ok := a.(*net.UDPAddr)
	if !ok {
		return netip.AddrPort{}
	}
	from := udp.AddrPort()
	return netip.AddrPortFrom(from.Addr().Unmap(), from.Port())
}

// Join joins the multicast group on interface i.
func (g *Group) Join(i Interface) error { return g.join(&i.Interface, g.to) }

// Leave leaves the multicast group on interface i. It works even if the interface no longer exists.
func (g *Group) Leave(i Interface) error { return g.leave(&i.Interface, g.to) }

// Read waits for a packet.
func (g *Group) Read(b []byte) (int, Arrival, error) { return g.read(b) }

// Send multicasts b on interface i with source address from. If from is zero, the system chooses. Send is not safe for
// concurrent use.
func (g *Group) Send(i Interface, from netip.Addr, b []byte) error {
	if err := g.setInterface(&i.Interface); err != nil {
		return err
	}
	if !from.IsValid() {
		return g.write(b, nil)
	}
	return g.write(b, from.AsSlice())
}

// Close closes the socket.
func (g *Group) Close() error { return g.conn.Close() }
