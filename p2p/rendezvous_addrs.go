package p2p

import (
	"crypto/sha1"
	"fmt"
	"net/netip"
	"slices"
	"time"

	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

// A Rendezvous is a key of BitTorrent's mainline DHT, where the members of a network tell
// how they are reached: the SHA-1 of these lines, each ended by a line feed,
//
//	dockchain rendezvous 1
//	public
//	2026-12-21
//
// of which the second is the network's name and the third the day in UTC: who wants to
// surround the place in the DHT has to move every day.
type Rendezvous [sha1.Size]byte

// RendezvousOf is where a network meets at a time.
func RendezvousOf(network string, at time.Time) Rendezvous {
	return sha1.Sum(fmt.Appendf(nil, "dockchain rendezvous 1\n%s\n%s\n", network, at.UTC().Format(time.DateOnly)))
}

// reservedPrefixes are the networks of the internet's numbers where no member is, and nobody may be
// sent by strangers (the registries of IANA for special purposes, and what clouds use).
var reservedPrefixes = func() (out []netip.Prefix) {
	for _, s := range []string{
		"0.0.0.0/8", "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "169.254.0.0/16", "172.16.0.0/12",
		"192.0.0.0/24", "192.0.2.0/24", "192.31.196.0/24", "192.52.193.0/24", "192.88.99.0/24", "192.168.0.0/16",
		"192.175.48.0/24", "198.18.0.0/15", "198.51.100.0/24", "203.0.113.0/24", "224.0.0.0/3",
		"168.63.129.16/32", // Azure's own, for its machines
		"2001::/23", "2001:db8::/32", "2002::/16", "2620:4f:8000::/48", "3fff::/20",
	} {
		out = append(out, netip.MustParsePrefix(s))
	}
	return out
}()

var globalUnicast = netip.MustParsePrefix("2000::/3")

// isSafeToDial says whether an address that strangers gave may be dialled: liars must not make
// nodes knock at other people's doors, nor at those of the network around them.
func isSafeToDial(at netip.AddrPort) bool {
	ip := at.Addr()
	if !ip.IsValid() || ip.Zone() != "" || ip.Is6() && !globalUnicast.Contains(ip) {
		return false
	}
	return (at.Port() >= 1024 || at.Port() == 443) &&
		!slices.ContainsFunc(reservedPrefixes, func(p netip.Prefix) bool { return p.Contains(ip) })
}

// siteOfAddr is the network that an address belongs to: whoever has one address of it may
// well have them all.
func siteOfAddr(ip netip.Addr) netip.Prefix {
	bits := 24
	if ip.Is6() {
		bits = 48
	}
	p, _ := ip.Prefix(bits)
	return p
}

// publicPort is the TCP port at which everybody can dial this node, as far as it knows; 0 where
// nobody can.
func (h *Host) publicPort() uint16 {
	if h.cfg.Reach == ReachPrivate {
		return 0
	}
	open := filterAddrs(h.base.Addrs(), isPublicDirect)
	if n, ok := h.base.(interface {
		ConfirmedAddrs() (reachable, unreachable, unknown []ma.Multiaddr)
	}); ok {
		_, closed, _ := n.ConfirmedAddrs()
		open = filterAddrs(open, func(a ma.Multiaddr) bool { return !ma.Contains(closed, a) })
	}
	if h.cfg.Reach == ReachPublic { // also where it does not see its address
		open = append(open, filterAddrs(h.base.Network().ListenAddresses(), func(a ma.Multiaddr) bool { return !manet.IsIPLoopback(a) })...)
	}
	for _, a := range open {
		if port := tcpPort(a); port != 0 {
			return port
		}
	}
	return 0
}

// tcpPort is the port of an address by TCP and nothing above it, else 0.
func tcpPort(a ma.Multiaddr) uint16 {
	if len(a) != 2 || a[1].Protocol().Code != ma.P_TCP {
		return 0
	}
	at, err := netip.ParseAddrPort("0.0.0.0:" + a[1].Value())
	if err != nil {
		return 0
	}
	return at.Port()
}
