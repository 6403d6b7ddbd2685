// Package lan identifies LAN addresses, watches network interfaces and opens multicast sockets.
//
// A LAN address is a private or link-local address in a subnet that this machine is directly attached to; private
// networks beyond a router do not count. Inside a container, the host's address and the container's own address do not
// count either, because any client of a published port can appear under them.
package lan

import (
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"
)

// Neighbours knows which addresses are on the local network. Its zero value is ready,
// and may be used by many goroutines at once.
type Neighbours struct {
	// Interfaces returns the addresses of this machine, net.InterfaceAddrs by default.
	Interfaces func() ([]net.Addr, error)
	// Forwarders returns the addresses that hide the clients of a container's published ports. Default: [Forwarders].
	Forwarders func() []netip.Addr

	mu        sync.Mutex
	nets      []netip.Prefix
	hosts     []netip.Addr // addresses of the container and its host
	refreshed time.Time
}

// interfacesTTL is how long the interface list is cached. It is short because laptops change networks.
const interfacesTTL = 5 * time.Second

// Has says whether an address is on the local network. This machine's loopback is not.
func (n *Neighbours) Has(addr netip.Addr) bool {
	addr = addr.Unmap().WithZone("")
	if !addr.IsPrivate() && !addr.IsLinkLocalUnicast() {
		return false
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.refresh()
	return !slices.Contains(n.hosts, addr) &&
		slices.ContainsFunc(n.nets, func(p netip.Prefix) bool { return p.Contains(addr) })
}

// OnLink reports whether addr is in a subnet of this machine, even a public one. Unlike Has, it is no ground for trust.
// An IPv6 subnet is at least a /64, because DHCPv6 assigns addresses without a prefix.
func (n *Neighbours) OnLink(addr netip.Addr) bool {
	addr = addr.Unmap().WithZone("")
	n.mu.Lock()
	defer n.mu.Unlock()
	n.refresh()
	return slices.ContainsFunc(n.nets, func(p netip.Prefix) bool {
		return netip.PrefixFrom(p.Addr(), min(p.Bits(), 64)).Contains(addr)
	})
}

// refresh reads the interfaces again after interfacesTTL. The caller holds mu.
func (n *Neighbours) refresh() {
	if now := time.Now(); n.refreshed.IsZero() || now.Sub(n.refreshed) > interfacesTTL {
		n.refreshed = now
		var own []netip.Addr
		n.nets, own = n.localNets()
		n.hosts = n.forwarders()
		if len(n.hosts) > 0 {
			n.hosts = append(n.hosts, own...)
		}
	}
}

func (n *Neighbours) forwarders() []netip.Addr {
	if n.Forwarders != nil {
		return n.Forwarders()
	}
	return Forwarders()
}

// Forwarders returns the addresses under which any client of this container's published ports may appear.
func Forwarders() []netip.Addr { return append(HostOfContainer(), PodmanForwarders()...) }

// localNets returns this machine's subnets and its addresses in them.
func (n *Neighbours) localNets() (out []netip.Prefix, own []netip.Addr) {
	list := n.Interfaces
	if list == nil {
		list = net.InterfaceAddrs
	}
	addrs, err := list()
	if err != nil {
		return nil, nil // no address then counts as local
	}
	for _, a := range addrs {
		if p, ok := prefixOf(a); ok && !p.Addr().IsLoopback() {
			out, own = append(out, p.Masked()), append(own, p.Addr())
		}
	}
	return out, own
}
