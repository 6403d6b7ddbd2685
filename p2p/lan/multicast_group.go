package lan

import (
	"errors"
	"net"
	"net/netip"

	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
)

// A Group is a multicast group, of IPv4 or IPv6, in which this program takes part. Others of
// this machine may do so too: all get what comes.
type Group struct {
	V6 bool

	to           *net.UDPAddr
	conn         *net.UDPConn
	join, leave  func(*net.Interface, net.Addr) error
	setInterface func(*net.Interface) error
	write        func(b []byte, from net.IP) error
	read         func(b []byte) (int, Arrival, error)
}

// An Arrival is how a packet came.
type Arrival struct {
	From  netip.AddrPort
	Index int  // of the interface, 0 where the system does not tell
	Alone bool // to this machine and not to the group: it may come from anywhere
}

// OpenGroup opens a socket that hears nothing before Join. Packets to the group pass so many
// routers, less one.
func OpenGroup(group netip.AddrPort, hops int) (*Group, error) {
	g := &Group{V6: group.Addr().Is6(), to: net.UDPAddrFromAddrPort(group)}
	// Any multicast address has the package net bind to all, and share the port.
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
	_ = c.SetControlMessage(ipv4.FlagInterface|ipv4.FlagDst, true) // not everywhere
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

// Join has packets of an interface come.
func (g *Group) Join(i Interface) error { return g.join(&i.Interface, g.to) }

// Leave undoes Join, also where the interface is gone.
func (g *Group) Leave(i Interface) error { return g.leave(&i.Interface, g.to) }

// Read waits for a packet.
func (g *Group) Read(b []byte) (int, Arrival, error) { return g.read(b) }

// Send gives a packet to the group on one interface, from an address of it or, where that is
// the zero Addr, from the one that the system takes. One goroutine may do so at a time.
func (g *Group) Send(i Interface, from netip.Addr, b []byte) error {
	if err := g.setInterface(&i.Interface); err != nil {
		return err
	}
	if !from.IsValid() {
		return g.write(b, nil)
	}
	return g.write(b, from.AsSlice())
}

// Close ends all of it.
func (g *Group) Close() error { return g.conn.Close() }
