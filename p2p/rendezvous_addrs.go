package p2p

import (
	"crypto/sha1"
	"fmt"
	"net/netip"
	"slices"
	"time"

	ma "github.com/multiformats/go-multiaddr"
)

// A Rendezvous is the mainline DHT key under which a network's members announce their addresses. It is the SHA-1 of
// three lines, each ending in a line feed:
//
//	dockchain rendezvous 1
//	public
//	2026-12-21
//
// The second line is the network name and the third is the UTC date, so an eclipse attack must be set up again every
// day.
type Rendezvous [sha1.Size]byte

// RendezvousOf returns the BitTorrent DHT key under which a network's nodes announce themselves at the given time.
func RendezvousOf(network string, at time.Time) Rendezvous {
	return sha1.Sum(fmt.Appendf(nil, "dockchain rendezvous 1\n%s\n%s\n", network, at.UTC().Format(time.DateOnly)))
}

// reservedPrefixes are the IANA special-purpose and cloud-internal ranges, which are never dialled on the advice of an
// untrusted source.
var reservedPrefixes = func() (out []netip.Prefix) {
	for _, s := range []string{
		"0.0.0.0/8", "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "169.254.0.0/16", "172.16.0.0/12",
		"192.0.0.0/24", "192.0.2.0/24", "192.31.196.0/24", "192.52.193.0/24", "192.88.99.0/24", "192.168.0.0/16",
		"192.175.48.0/24", "198.18.0.0/15", "198.51.100.0/24", "203.0.113.0/24", "224.0.0.0/3",
		"168.63.129.16/32", // Azure platform services
		"2001::/23", "2001:db8::/32", "2002::/16", "2620:4f:8000::/48", "3fff::/20",
	} {
		out = append(out, netip.MustParsePrefix(s))
	}
	return out
}()

var globalUnicast = netip.MustParsePrefix("2000::/3")

// isSafeToDial reports whether an untrusted address may be dialled. It requires a public IP and port 443 or an
// unprivileged port, so that attackers cannot aim nodes at private networks or system services.
func isSafeToDial(at netip.AddrPort) bool {
	ip := at.Addr()
	if !ip.IsValid() || ip.Zone() != "" || (ip.Is6() && !globalUnicast.Contains(ip)) {
		return false
	}
	return (at.Port() >= 1024 || at.Port() == 443) &&
		!slices.ContainsFunc(reservedPrefixes, func(p netip.Prefix) bool { return p.Contains(ip) })
}

// siteOfAddr returns the /24 or /48 of ip, a range that one party may well control.
func siteOfAddr(ip netip.Addr) netip.Prefix {
	bits := 24
	if ip.Is6() {
		bits = 48
	}
	p, _ := ip.Prefix(bits)
	return p
}

// tcpPort returns the port of a bare host/tcp multiaddr, or 0 for any other address.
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
