package peeraddr

import (
	"slices"

	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

// IsOpen reports whether strangers can probably dial a: it leads through a public relay, or to a TCP port at a public
// IPv4 address or a name. Homes have other public addresses that their routers block: those of IPv6, and the one at
// which peers see their QUIC socket.
func IsOpen(a ma.Multiaddr) bool {
	has := func(code int) bool {
		return slices.ContainsFunc(a, func(c ma.Component) bool { return c.Code() == code })
	}
	isName := has(ma.P_DNS) || has(ma.P_DNS4) || has(ma.P_DNS6) || has(ma.P_DNSADDR)
	return isName || (manet.IsPublicAddr(a) && (has(ma.P_CIRCUIT) || (has(ma.P_IP4) && has(ma.P_TCP))))
}

// Scope says who can dial a node at the best of its addresses.
type Scope int

// The scopes, from the narrowest.
const (
	ThisMachine  Scope = iota // only loopback addresses, or none
	LocalNetwork              // only private addresses
	Doubtful                  // a public address, but none that is open
	Open                      // see IsOpen
)

// ScopeOf returns the scope of a list of multiaddrs. It ignores malformed ones.
func ScopeOf(addrs []string) Scope {
	scope := ThisMachine
	for _, s := range addrs {
		switch a, err := ma.NewMultiaddr(s); {
		case err != nil, manet.IsIPLoopback(a):
		case IsOpen(a):
			return Open
		case manet.IsPublicAddr(a):
			scope = Doubtful
		default:
			scope = max(scope, LocalNetwork)
		}
	}
	return scope
}
