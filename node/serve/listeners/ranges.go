package listeners

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/p2p/reach"
)

// Ranges is a set of IP address ranges.
type Ranges []netip.Prefix

// ParseRanges parses the values of --serve: networks, single addresses, or "private". Ranges with public addresses
// are an error unless allowPublic is set.
func ParseRanges(texts []string, allowPublic bool) (all Ranges, err error) {
	var errs []error
	for _, text := range texts {
		some, err := parseRange(text)
		if err == nil && !allowPublic && slices.ContainsFunc(some, isPublic) {
			err = fmt.Errorf("%s has public addresses, so strangers could use this node; if you want that, "+
				"add --serve-public", some[0])
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("serve: %w", err))
		}
		all = append(all, some...)
	}
	return all, errors.Join(errs...)
}

func parseRange(text string) (Ranges, error) {
	text = strings.TrimSpace(text)
	if strings.EqualFold(text, "private") {
		return privateRanges(), nil
	}
	if a, err := netip.ParseAddr(text); err == nil {
		a = a.Unmap().WithZone("")
		return Ranges{netip.PrefixFrom(a, a.BitLen())}, nil
	}
	p, err := netip.ParsePrefix(text)
	if err != nil || p.Addr().Is4In6() {
		return nil, fmt.Errorf("%q is not a range of addresses: use a network such as 10.0.0.0/8, "+
			"a single address such as 10.0.3.7, or private", text)
	}
	return Ranges{p.Masked()}, nil
}

func (r Ranges) has(a netip.Addr) bool {
	a = a.Unmap().WithZone("")
	return slices.ContainsFunc(r, func(p netip.Prefix) bool { return p.Contains(a) })
}

// acceptsAnyoneAs reports whether r admits all clients behind the address forwarder: it names that one address, or has
// all addresses anyway. A network that merely contains it says nothing about those clients.
func (r Ranges) acceptsAnyoneAs(forwarder netip.Addr) bool {
	return slices.ContainsFunc(r, func(p netip.Prefix) bool {
		return p.Contains(forwarder) && (p.IsSingleIP() || p.Bits() == 0)
	})
}

// isSite reports whether a is a private address within r.
func (r Ranges) isSite(a netip.Addr) bool { return reach.Of(a) == reach.Site && r.has(a) }

func isPublic(p netip.Prefix) bool {
	return !slices.ContainsFunc(append(privateRanges(), otherPrivateRanges()...), func(inner netip.Prefix) bool {
		return inner.Bits() <= p.Bits() && inner.Contains(p.Addr())
	})
}

// privateRanges returns the IP ranges that the option --serve private selects.
func privateRanges() []netip.Prefix {
	return []netip.Prefix{
		netip.MustParsePrefix("10.0.0.0/8"),
		netip.MustParsePrefix("172.16.0.0/12"),
		netip.MustParsePrefix("192.168.0.0/16"),
		netip.MustParsePrefix("fc00::/7"),
		netip.MustParsePrefix("fe80::/10"),
	}
}

// otherPrivateRanges returns the carrier-grade NAT, link-local and loopback IPv4 ranges, which are not routed on the
// internet.
func otherPrivateRanges() []netip.Prefix {
	return []netip.Prefix{
		netip.MustParsePrefix("100.64.0.0/10"),
		netip.MustParsePrefix("169.254.0.0/16"),
		netip.MustParsePrefix("127.0.0.0/8"),
	}
}

// containerNetworks returns the default container networks of Docker and of both podman network backends.
func containerNetworks() (all Ranges) {
	for _, name := range []string{"docker0", "podman0", "cni-podman0"} {
		i, err := net.InterfaceByName(name)
		if err != nil {
			continue
		}
		addrs, err := i.Addrs()
		if err != nil {
			continue
		}
		for _, a := range addrs {
			if p, err := netip.ParsePrefix(a.String()); err == nil {
				all = append(all, p.Masked())
			}
		}
	}
	return all
}
