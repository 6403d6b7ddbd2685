package p2p

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"time"

	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/internal/sockets"
)

// firstServerDelay is how long a node must have run without finding a server before it assumes that it is the first.
const firstServerDelay = 30 * time.Second

// publicPorts are the TCP ports at which the internet can probably dial this node. 0 means unreachable.
type publicPorts struct{ v4, v6 uint16 }

// portsOf returns the first port of each IP version that other nodes would dial; see isSafeToDial.
func portsOf(addrs []ma.Multiaddr) publicPorts {
	first := func(v ipVersions) uint16 {
		for _, a := range filterAddrs(addrs, v.matches) {
			if port := tcpPort(a); port >= 1024 || port == 443 {
				return port
			}
		}
		return 0
	}
	return publicPorts{first(ipV4), first(ipV6)}
}

// reachEvidence is what a node knows about its own addresses.
type reachEvidence struct {
	setting, detected Reach
	listen            []ma.Multiaddr // without loopback
	unrefuted         []ma.Multiaddr // public addresses that peers have not failed to dial
	confirmed         []ma.Multiaddr // public addresses that AutoNAT has dialled, or that the user has set
	routesIPv4        bool           // the machine has a default route for IPv4
	isFirstServer     bool           // the node has found nobody who could test its addresses
}

// ports returns the ports to announce.
func (e reachEvidence) ports() publicPorts {
	// A home with a firewall for IPv6 has the same addresses as a cloud server with IPv6 and 1:1 NAT.
	mayBeHome := e.routesIPv4 && publicVersions(e.unrefuted) == ipV6
	isServer := e.detected == ReachPublic || (e.detected == ReachAuto && e.isFirstServer)
	switch {
	case e.setting == ReachPrivate:
		return publicPorts{}
	case e.setting == ReachPublic, mayBeHome && isServer:
		return portsOf(slices.Concat(e.unrefuted, e.listen))
	case e.detected == ReachPrivate, mayBeHome:
		return portsOf(e.confirmed)
	}
	return portsOf(e.unrefuted)
}

// publicPorts returns the ports that this node announces after it has run for uptime.
func (h *Host) publicPorts(uptime time.Duration) publicPorts {
	reachable, _ := h.testedAddrs()
	unrefuted := slices.DeleteFunc(filterAddrs(h.base.Addrs(), isPublicDirect), h.isUnreachable)
	isConfirmed := func(a ma.Multiaddr) bool { return ma.Contains(reachable, a) || ma.Contains(h.policy.fixed, a) }
	return reachEvidence{
		setting:       h.cfg.Reach,
		detected:      h.policy.reach.status(),
		listen:        slices.DeleteFunc(h.base.Network().ListenAddresses(), manet.IsIPLoopback),
		unrefuted:     unrefuted,
		confirmed:     filterAddrs(unrefuted, isConfirmed),
		routesIPv4:    sockets.OutboundIP(h.cfg.Sockets) != nil,
		isFirstServer: uptime >= firstServerDelay && len(h.serverConns()) == 0,
	}.ports()
}

// announce periodically publishes this node's addresses in the BitTorrent DHT while the node is reachable.
func (s *memberFinder) announce(ctx context.Context) error {
	started := time.Now()
	for {
		wait := firstServerDelay
		if ports := s.ports(time.Since(started)); ports != (publicPorts{}) {
			wait = rendezvousInterval
			if err := s.announceOnce(ctx, ports); err != nil {
				s.log.Debug("cannot announce this node at the rendezvous", "err", err)
				wait = rendezvousRetryDelay
			}
		}
		if !retry.Sleep(ctx, wait) {
			return ctx.Err()
		}
	}
}

// announceOnce announces under today's key, and in the hours before midnight UTC also under tomorrow's.
func (s *memberFinder) announceOnce(ctx context.Context, ports publicPorts) error {
	now := time.Now()
	keys := []Rendezvous{RendezvousOf(s.network, now), RendezvousOf(s.network, now.Add(rendezvousLeadTime))}
	for _, at := range slices.Compact(keys) {
		if err := s.announceAt(ctx, at, ports); err != nil {
			return err
		}
	}
	return nil
}

func (s *memberFinder) announceAt(ctx context.Context, at Rendezvous, ports publicPorts) error {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	if s.advertise == nil {
		return s.find(ctx, at, cmp.Or(ports.v4, ports.v6), func(netip.AddrPort) {})
	}
	return s.advertise(ctx, at, ports.v4, ports.v6)
}
