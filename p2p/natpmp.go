package p2p

import (
	"context"
	"net"
	"net/netip"
	"sync"
	"time"

	natpmp "github.com/jackpal/go-nat-pmp"
	basichost "github.com/libp2p/go-libp2p/p2p/host/basic"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	"github.com/dockchains/dockchain/p2p/lan"
)

// NAT-PMP (RFC 6886) timing. Mappings expire after pmpLifetime. An unresponsive router is retried, because it may be
// booting or get replaced.
const (
	pmpTimeout       = 2 * time.Second // per request
	pmpRetryInterval = time.Minute
	pmpLifetime      = 10 * time.Minute
)

// natPMP adds NAT-PMP to libp2p's NAT manager, which finds only UPnP routers because go-netroute 0.4 does not report
// the gateway.
type natPMP struct {
	basichost.NATManager
	ports extraPortNetwork
	stop  context.CancelFunc
	done  chan struct{}

	mu       sync.Mutex
	external map[internalPort]netip.AddrPort
}

// internalPort is a port of this node that a router can forward.
type internalPort struct {
	protocol string // "tcp" or "udp"
	port     uint16
}

// internalPortOf splits a listen address into its port and the components after the port. ok is false if a router
// cannot forward to the address.
func internalPortOf(a ma.Multiaddr) (of internalPort, rest ma.Multiaddr, ok bool) {
	if len(a) < 2 || manet.IsIPLoopback(a) {
		return of, nil, false
	}
	to, err := manet.ToNetAddr(a[:2])
	if err != nil {
		return of, nil, false
	}
	at, err := netip.ParseAddrPort(to.String())
	return internalPort{to.Network(), at.Port()}, a[2:], err == nil && at.Port() != 0
}

func newNATPMP(upnp basichost.NATManager, ports extraPortNetwork) *natPMP {
	ctx, stop := context.WithCancel(context.Background())
	p := &natPMP{NATManager: upnp, ports: ports, stop: stop, done: make(chan struct{}), external: map[internalPort]netip.AddrPort{}}
	go func() {
		defer close(p.done)
		for ctx.Err() == nil {
			changed := ports.ports.changed.wait()
			p.mapPorts(ctx)
			select {
			case <-ctx.Done():
			case <-changed:
			case <-time.After(pmpRetryInterval):
			}
		}
	}()
	return p
}

// mapPorts requests a NAT-PMP mapping for every non-loopback listening port.
func (p *natPMP) mapPorts(ctx context.Context) {
	outside := map[internalPort]netip.AddrPort{}
	for _, gateway := range lan.Gateways() {
		c := natpmp.NewClientWithTimeout(gateway.AsSlice(), pmpTimeout)
		at, err := c.GetExternalAddress()
		if err != nil {
			continue
		}
		for _, a := range p.ports.ListenAddresses() {
			of, _, ok := internalPortOf(a)
			if _, asked := outside[of]; !ok || asked || ctx.Err() != nil {
				continue
			}
			if got, err := c.AddPortMapping(of.protocol, int(of.port), int(of.port), int(pmpLifetime/time.Second)); err == nil {
				outside[of] = netip.AddrPortFrom(netip.AddrFrom4(at.ExternalIPAddress), got.MappedExternalPort)
			}
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.external = outside
}

// HasDiscoveredNAT implements basichost.NATManager.
func (p *natPMP) HasDiscoveredNAT() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.external) > 0 || p.NATManager.HasDiscoveredNAT()
}

// GetMapping returns the external address that the router forwards to the listen address a, or nil if there is none.
func (p *natPMP) GetMapping(a ma.Multiaddr) ma.Multiaddr {
	of, rest, ok := internalPortOf(a)
	p.mu.Lock()
	at, known := p.external[of]
	p.mu.Unlock()
	if !ok || !known {
		return p.NATManager.GetMapping(a)
	}
	var to net.Addr = net.TCPAddrFromAddrPort(at)
	if of.protocol == "udp" {
		to = net.UDPAddrFromAddrPort(at)
	}
	outside, err := manet.FromNetAddr(to)
	if err != nil {
		return nil
	}
	return append(outside, rest...)
}

// Close stops the NAT manager. It does not remove NAT-PMP port mappings, which expire on the router.
func (p *natPMP) Close() error {
	p.stop()
	<-p.done
	return p.NATManager.Close()
}
