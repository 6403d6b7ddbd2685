// Package lan tells which addresses are on the local network: private or link-local
// ones on a network that an interface of this machine is attached to. Where there are
// two routers in a row, what lies between them is not. In a container neither the machine that it
// runs on is nor its own address: under these comes whoever reaches a published port.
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
	// Interfaces gives the addresses of this machine, net.InterfaceAddrs by default.
	Interfaces func() ([]net.Addr, error)
	// Hosts gives the addresses of what a container runs on, HostOfContainer by default.
	Hosts func() []netip.Addr

	mu        sync.Mutex
	nets      []netip.Prefix
	hosts     []netip.Addr // and this container
	refreshed time.Time
}

// interfacesTTL is how long the list of interfaces is believed: a laptop moves.
const interfacesTTL = 5 * time.Second

// Has says whether an address is on the local network. This machine's loopback is not.
func (n *Neighbours) Has(addr netip.Addr) bool {
	addr = addr.Unmap().WithZone("")
	if !addr.IsPrivate() && !addr.IsLinkLocalUnicast() {
		return false
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if now := time.Now(); n.refreshed.IsZero() || now.Sub(n.refreshed) > interfacesTTL {
		n.refreshed = now
		var own []netip.Addr
		n.nets, own = n.localNets()
		if n.hosts = n.containerHosts(); len(n.hosts) > 0 {
			n.hosts = append(n.hosts, own...)
		}
	}
	return !slices.Contains(n.hosts, addr) && slices.ContainsFunc(n.nets, func(p netip.Prefix) bool { return p.Contains(addr) })
}

func (n *Neighbours) containerHosts() []netip.Addr {
	if n.Hosts != nil {
		return n.Hosts()
	}
	return HostOfContainer()
}

// localNets gives the networks of this machine, and its addresses there.
func (n *Neighbours) localNets() (out []netip.Prefix, own []netip.Addr) {
	list := n.Interfaces
	if list == nil {
		list = net.InterfaceAddrs
	}
	addrs, err := list()
	if err != nil {
		return nil, nil // then nobody is taken for a neighbour
	}
	for _, a := range addrs {
		if p, ok := prefixOf(a); ok && !p.Addr().IsLoopback() {
			out, own = append(out, p.Masked()), append(own, p.Addr())
		}
	}
	return out, own
}
