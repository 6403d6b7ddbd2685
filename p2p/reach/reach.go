// Package reach tells from how far away an address can be asked. Links and redirects
// come from strangers: they may not make this machine knock at its own doors, or at
// those of the network around it, where strangers cannot knock themselves.
//
// Addresses in other addresses count as what they hold: IPv4 in IPv6 (RFC 4291), behind
// NAT64 (RFC 6052, RFC 8215) and 6to4 (RFC 3056).
package reach

import (
	"net/netip"
	"sync"
)

// Distance is how far away one can be to ask an address.
type Distance int

// From near to far.
const (
	// Link: on one link, where clouds keep their secrets, or no address of one machine.
	Link Distance = iota
	// Host: this machine.
	Host
	// Site: private networks, and those of carriers, where some clouds keep secrets too.
	Site
	// Public: the internet.
	Public
)

var (
	cgnatPrefix = netip.MustParsePrefix("100.64.0.0/10") // RFC 6598
	broadcast   = netip.AddrFrom4([4]byte{255, 255, 255, 255})
)

// Of gives the distance of an address.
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

// ipv4Embeddings are the IPv6 networks whose addresses hold one of IPv4, and at which byte.
var ipv4Embeddings = []struct {
	netip.Prefix
	at int
}{
	{netip.MustParsePrefix("::/96"), 12},
	{netip.MustParsePrefix("64:ff9b::/96"), 12},
	{netip.MustParsePrefix("64:ff9b:1::/48"), 12}, // as translators use it, with 96 bits of their own
	{netip.MustParsePrefix("2002::/16"), 2},
}

// unwrapAddr takes an address out of another, and its zone away.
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

// Origin is where something was first found. What it leads to may be on the internet,
// or no nearer than itself. Its zero value was not found yet, and may be used by many
// goroutines at once.
type Origin struct {
	mu    sync.Mutex
	near  Distance
	found bool
}

// Found notes the first distance, and tells whether this one is allowed: a name may
// not come to mean something nearer later.
func (o *Origin) Found(d Distance) bool {
	o.mu.Lock()
	if !o.found {
		o.near, o.found = d, true
	}
	o.mu.Unlock()
	return o.Allows(d)
}

// Allows tells whether it may lead so near.
func (o *Origin) Allows(d Distance) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return d == Public || o.found && d >= o.near
}
