package p2p

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"

	"github.com/libp2p/go-libp2p/core/network"
	basichost "github.com/libp2p/go-libp2p/p2p/host/basic"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/p2p/lan"
)

// portMapper maps one extra port on the router, by presenting it to libp2p's NAT manager as another listen address.
type portMapper struct {
	router  basichost.NATManager // nil if port mapping is off
	changed *signal              // signals a change of the listening ports

	mu        sync.Mutex
	extra     ma.Multiaddr // the additional address to map on the router, or nil
	notifiees []network.Notifiee
	listen    network.Network
}

func (p *portMapper) open(n network.Network) basichost.NATManager {
	p.listen = n
	more := extraPortNetwork{n, p}
	search := func() basichost.NATManager { return basichost.NewNATManager(more) }
	p.router = newNATPMP(newUPnP(search, currentGateway), more)
	return p.router
}

// currentGateway identifies the machine's way to the internet. It is empty if there is none.
func currentGateway() string {
	own := sockets.OutboundIP(nil)
	if own == nil {
		return ""
	}
	return fmt.Sprint(own, lan.Gateways())
}

// extraPortNetwork is a network.Network that adds portMapper's extra port to its listen addresses.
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

func (m extraPortNetwork) StopNotify(f network.Notifiee) {
	m.ports.mu.Lock()
	m.ports.notifiees = slices.DeleteFunc(m.ports.notifiees, func(other network.Notifiee) bool { return other == f })
	m.ports.mu.Unlock()
	m.Network.StopNotify(f)
}

// Forward asks the router to forward one extra TCP port until the host is closed. It has no effect without
// Config.PortMapping or for a loopback address.
func (h *Host) Forward(listen netip.AddrPort) {
	p := h.relays.ports
	extra, err := manet.FromNetAddr(net.TCPAddrFromAddrPort(listen))
	if p.router == nil || err != nil {
		return
	}
	p.mu.Lock()
	p.extra = extra
	notifiees := slices.Clone(p.notifiees)
	p.mu.Unlock()
	p.changed.broadcast()
	for _, f := range notifiees {
		f.Listen(p.listen, extra)
	}
}

// Forwarded returns the public address that the router maps to the local port passed to Forward. It returns the zero
// value if there is no such mapping.
func (h *Host) Forwarded() netip.AddrPort {
	p := h.relays.ports
	p.mu.Lock()
	extra := p.extra
	p.mu.Unlock()
	if extra == nil {
		return netip.AddrPort{}
	}
	outside := p.router.GetMapping(extra)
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
