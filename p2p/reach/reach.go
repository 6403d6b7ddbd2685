// Package reach classifies IP addresses by scope, to prevent server-side request forgery: untrusted links and
// redirects must not make the node connect to itself or to its private network.
//
// An IPv6 address that embeds an IPv4 address has the scope of the IPv4 address. This covers IPv4-mapped addresses
// (RFC 4291), NAT64 (RFC 6052, RFC 8215) and 6to4 (RFC 3056).
package reach

import (
	"net/netip"
	"sync"
)

// Distance is the scope of an IP address, from link-local to public.
type Distance int

// The scopes, from most to least restricted.
const (
	// Link covers link-local addresses, including cloud metadata services, and multicast, broadcast and invalid
	// addresses.
	Link Distance = iota
	// Host covers loopback and unspecified addresses.
	Host
	// Site covers private networks and carrier-grade NAT, where some clouds also have metadata services.
	Site
	// Public covers all other addresses.
	Public
)

var (
	cgnatPrefix = netip.MustParsePrefix("100.64.0.0/10") // RFC 6598
	broadcast   = netip.AddrFrom4([4]byte{255, 255, 255, 255})
)

// Of returns the scope of a.
func Of(a netip.Addr) Distance {
	a = unwrapAddr(a)
	switch {
	case !a.IsValid(), a.IsMulticast(), a.IsLinkLocalUnicast(), a == broadcast:
		return Link
	case a.IsLoopback(), a.IsUnspecified():
		return Host
	case a.IsPrivate(), cgnatPrefix.Contains(a):
		return Site
	}
	return Public
}

// ipv4Embeddings lists the IPv6 prefixes that embed an IPv4 address, with its byte offset.
var ipv4Embeddings = []struct {
	netip.Prefix
	at int
}{
	{netip.MustParsePrefix("::/96"), 12},
	{netip.MustParsePrefix("64:ff9b::/96"), 12},
	{netip.MustParsePrefix("64:ff9b:1::/48"), 12}, // assumes a /96 prefix, as translators use
	{netip.MustParsePrefix("2002::/16"), 2},
}

// unwrapAddr strips a's zone and returns the embedded IPv4 address if there is one.
func unwrapAddr(a netip.Addr) netip.Addr {
	a = a.Unmap().WithZone("")
	if a.Is4() || a.IsUnspecified() || a.IsLoopback() {
		return a
	}
	for _, h := range ipv4Embeddings {
		if h.Contains(a) {
			b := a.As16()
			return netip.AddrFrom4([4]byte(b[h.at : h.at+4]))
		}
	}
	return a
}

// Origin records the scope (link-local, loopback, private or public) of the first address that a request connected to.
// Redirects and links from there may not lead to a more local scope. The zero value allows only public addresses. An
// Origin is safe for concurrent use.
type Origin struct {
	mu    sync.Mutex
	near  Distance
	found bool
}

// Found reports whether a request may connect to an address of scope d. The first call fixes the origin's scope at d.
// Later calls refuse a more local scope, such as loopback after a public address, which prevents DNS rebinding.
func (o *Origin) Found(d Distance) bool {
	o.mu.Lock()
	if !o.found {
		o.near, o.found = d, true
	}
	o.mu.Unlock()
	return o.Allows(d)
}

// Allows reports whether a redirect or link may lead to an address of scope d. That scope must be Public, or no more
// local than that of the first address that the request connected to.
func (o *Origin) Allows(d Distance) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return d == Public || (o.found && d >= o.near)
}
