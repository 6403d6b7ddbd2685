package p2p

import (
	"net/netip"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/p2p/reach"
)

const (
	maxPermits = 4096
	// bootstrapPermit is how long a bootstrap address is exempt from the restrictions on dialling private addresses.
	// In effect, the exemption never expires.
	bootstrapPermit = 10 * 365 * 24 * time.Hour
)

// topology is what a dialGate knows about the network around this node.
type topology interface {
	// isRouted reports whether this machine has a route to ip other than the default route.
	isRouted(ip netip.Addr) bool
	// connectedIPs returns the remote IPs of the direct connections.
	connectedIPs() []netip.Addr
	// isOnInternet reports whether this node has a public address, or was ever seen at one.
	isOnInternet() bool
	// isPeerOnInternet reports whether a peer has a public address or a public relay.
	isPeerOnInternet(id peer.ID) bool
	// sharesPublicIP reports whether a peer is behind the same public address as this node.
	sharesPublicIP(id peer.ID) bool
}

// A dialGate decides which private addresses of peers the node dials. Packets for other people's private networks
// follow the default route to the internet provider, who takes them for a port scan. But the default route also leads
// to the other subnets of a company or a cluster, so the gate looks for evidence that an address is on this side of
// the NAT.
type dialGate struct {
	net     topology
	permits *lru.LRU[permit, time.Time] // expiry time of each permission to dial private addresses
}

// A permit exempts one IP, or all addresses of one peer, from the restrictions on dialling private addresses.
type permit struct {
	ip netip.Addr
	id peer.ID
}

func newDialGate(net topology) *dialGate {
	return &dialGate{net: net, permits: lru.New[permit, time.Time](maxPermits)}
}

// permit allows dials to the addresses of info for at least d, even if they seem to be in someone else's private
// network.
func (g *dialGate) permit(info peer.AddrInfo, d time.Duration) {
	until := time.Now().Add(d)
	for _, a := range info.Addrs {
		ip, _ := remoteIP(a)
		p := permit{ip: ip}
		if !ip.IsValid() { // a DNS name, which the gate sees only after it is resolved
			p.id = info.ID
		}
		if before, _ := g.permits.Get(p); before.Before(until) {
			g.permits.Set(p, until)
		}
	}
}

func (g *dialGate) has(p permit) bool {
	until, _ := g.permits.Get(p)
	return time.Now().Before(until)
}

// allows reports whether the node may dial a peer at a.
func (g *dialGate) allows(id peer.ID, a ma.Multiaddr) bool {
	ip, relayed := remoteIP(a)
	if relayed || !isPrivateIP(ip) { // the dial to a relay passes the gate separately
		return true
	}
	return g.has(permit{id: id}) || g.net.sharesPublicIP(id) || g.isNearby(ip, g.net.isPeerOnInternet(id))
}

// MayDial reports whether the node may dial ip outside libp2p, as for a BitTorrent client. It refuses addresses that
// seem to be in someone else's private network.
func (h *Host) MayDial(ip netip.Addr) bool { return h.gate.allowsIP(ip) }

// allowsIP is like allows for a host of which only the IP is known. It assumes that the host is on the internet.
func (g *dialGate) allowsIP(ip netip.Addr) bool {
	ip = ip.Unmap()
	return !isPrivateIP(ip) || g.isNearby(ip, true)
}

// isNearby reports whether a peer's private IP is probably on this side of the NAT.
func (g *dialGate) isNearby(ip netip.Addr, peerOnInternet bool) bool {
	if g.has(permit{ip: ip}) || g.net.isRouted(ip) {
		return true
	}
	// These connections prove that the default route leads to private networks.
	intranet := slices.DeleteFunc(g.net.connectedIPs(), func(ip netip.Addr) bool {
		return !isPrivateIP(ip) || g.net.isRouted(ip)
	})
	// Public addresses can be compared only if both sides have one.
	we, they := g.net.isOnInternet(), peerOnInternet
	switch {
	case we && they:
		return slices.ContainsFunc(intranet, privateBlock(ip).Contains)
	case we || they:
		return len(intranet) > 0
	}
	return true
}

// isPrivateIP reports whether ip is a private, link-local or carrier-grade NAT address.
func isPrivateIP(ip netip.Addr) bool {
	scope := reach.Of(ip)
	return ip.IsValid() && (scope == reach.Site || scope == reach.Link)
}

var homeNetworks = netip.MustParsePrefix("192.168.0.0/16")

// privateBlock returns the range around a private IP that is probably routed as a whole. Clouds and clusters use a
// /16. In 192.168.0.0/16 it is only a /24, because nearly every home uses some part of that range.
func privateBlock(ip netip.Addr) netip.Prefix {
	if ip.Is6() || homeNetworks.Contains(ip) {
		return siteOfAddr(ip)
	}
	return netip.PrefixFrom(ip, 16).Masked()
}
