package p2p

import (
	"net"
	"net/netip"
	"slices"
	"sync"

	"github.com/libp2p/go-libp2p/core/network"
	basichost "github.com/libp2p/go-libp2p/p2p/host/basic"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

// portMapper has the router forward a port beside those that libp2p listens on: it is one more
// of them to what talks to the router, which is libp2p's own.
type portMapper struct {
	router  basichost.NATManager // nil: it is not asked
	changed *signal              // of the ports

	mu        sync.Mutex
	extra     ma.Multiaddr // nil: no other port
	notifiees []network.Notifiee
	listen    network.Network
}

func (p *portMapper) open(n network.Network) basichost.NATManager {
	p.listen = n
	more := extraPortNetwork{n, p}
	p.router = newNATPMP(basichost.NewNATManager(more), more)
	return p.router
}

// extraPortNetwork is a network that listens on the other port too.
type extraPortNetwork struct {
	network.Network
	ports *portMapper
}

func (m extraPortNetwork) ListenAddresses() []ma.Multiaddr {
	m.ports.mu.Lock()
	defer m.ports.mu.Unlock()
	all := slices.Clone(m.Network.ListenAddresses())
	if m.ports.extra != nil {
		all = append(all, m.ports.extra)
	}
	return all
}

func (m extraPortNetwork) Notify(f network.Notifiee) {
	m.ports.mu.Lock()
	m.ports.notifiees = append(m.ports.notifiees, f)
	m.ports.mu.Unlock()
	m.Network.Notify(f)
}

// Forward has the router forward a TCP port of this node, beside its own, as long as the
// host is open and where PortMapping is on. A port of loopback is not forwarded.
func (h *Host) Forward(listen netip.AddrPort) {
	p := h.relays.ports
	also, err := manet.FromNetAddr(net.TCPAddrFromAddrPort(listen))
	if p.router == nil || err != nil {
		return
	}
	p.mu.Lock()
	p.extra = also
	heeds := slices.Clone(p.notifiees)
	p.mu.Unlock()
	p.changed.broadcast()
	for _, f := range heeds {
		f.Listen(p.listen, also)
	}
}

// Forwarded is the public address that the router forwards to the port of Forward, the zero
// value where there is none.
func (h *Host) Forwarded() netip.AddrPort {
	p := h.relays.ports
	p.mu.Lock()
	also := p.extra
	p.mu.Unlock()
	if also == nil {
		return netip.AddrPort{}
	}
	outside := p.router.GetMapping(also)
	if outside == nil || !isPublic(outside) {
		return netip.AddrPort{}
	}
	at, err := manet.ToNetAddr(outside)
	if err != nil {
		return netip.AddrPort{}
	}
	addr, _ := netip.ParseAddrPort(at.String())
	return addr
}
