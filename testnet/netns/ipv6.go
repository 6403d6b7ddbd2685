package netns

import (
	"fmt"
	"net/netip"
)

// Addr6 returns the address that AddIPv6 gives p. The place at 11.0.N.1 owns 2a11:N::/32.
func (p *Place) Addr6() netip.Addr {
	return netip.AddrFrom16([16]byte{0x2a, 0x11, 0, p.Addr.As4()[2], 15: p.Inside.As4()[3]})
}

// destination returns the IPv4 address of the place that a packet is for, or the zero address.
func destination(packet []byte) netip.Addr {
	switch {
	case len(packet) >= 20 && packet[0]>>4 == 4:
		return netip.AddrFrom4([4]byte(packet[16:20]))
	case len(packet) >= 40 && packet[0]>>4 == 6 && [3]byte(packet[24:27]) == [3]byte{0x2a, 0x11, 0}:
		return netip.AddrFrom4([4]byte{11, 0, packet[27], 1})
	}
	return netip.Addr{}
}

// AddIPv6 gives p a public IPv6 address. A router does not translate it, but drops unsolicited packets, as at most
// homes. It can be called for one host behind each router.
func (p *Place) AddIPv6() error {
	if err := run("ip", "-n", p.outer, "-6", "route", "add", "default", "dev", "wan"); err != nil {
		return fmt.Errorf("adding IPv6: %w", err)
	}
	own := netip.PrefixFrom(p.Addr6(), 64)
	if p.lan == nil {
		return run("ip", "-n", p.inner, "addr", "add", own.String(), "dev", "wan", "nodad")
	}
	router := own.Masked().Addr().Next().String()
	err := runAll(
		[]string{"ip", "netns", "exec", p.outer, "sysctl", "-qw", "net.ipv6.conf.all.forwarding=1"},
		[]string{"ip", "-n", p.outer, "addr", "add", router + "/64", "dev", p.lan.bridge, "nodad"},
		[]string{"ip", "-n", p.inner, "addr", "add", own.String(), "dev", "eth0", "nodad"},
		[]string{"ip", "-n", p.inner, "-6", "route", "add", "default", "via", router},
	)
	if err != nil {
		return err
	}
	return p.nft(`
table ip6 lab {
	chain through { type filter hook forward priority 0; iifname "wan" ct state != { established, related } drop; }
}
`)
}

// RemoveIPv4 removes the IPv4 address and routes of a public place.
func (p *Place) RemoveIPv4() error {
	return run("ip", "-n", p.inner, "-4", "addr", "flush", "dev", "wan")
}
