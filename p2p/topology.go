package p2p

import (
	"net/netip"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
)

// hostTopology implements topology with the connections and the peer store of a Host.
type hostTopology struct {
	h      *Host
	routes *routeCache
}

func (t hostTopology) isRouted(ip netip.Addr) bool { return t.routes.has(ip) }

func (t hostTopology) connectedIPs() (ips []netip.Addr) {
	for _, c := range t.h.base.Network().Conns() {
		if ip, relayed := remoteIP(c.RemoteMultiaddr()); !relayed {
			ips = append(ips, ip)
		}
	}
	return ips
}

func (t hostTopology) isOnInternet() bool {
	return t.h.policy.hasPublic(ipV4|ipV6) || t.h.publicIPs.seen.Load()
}

func (t hostTopology) isPeerOnInternet(id peer.ID) bool {
	return slices.ContainsFunc(t.h.base.Peerstore().Addrs(id), isPublic)
}

func (t hostTopology) sharesPublicIP(id peer.ID) bool {
	theirs := t.h.publicIPs.of(id)
	for _, a := range filterAddrs(t.h.base.Peerstore().Addrs(id), isPublicDirect) { // also those from hole punching
		ip, _ := remoteIP(a)
		theirs = append(theirs, ip)
	}
	return slices.ContainsFunc(t.h.publicIPs.own(), func(ip netip.Addr) bool { return slices.Contains(theirs, ip) })
}
