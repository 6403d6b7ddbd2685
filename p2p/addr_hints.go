package p2p

import (
	"cmp"
	"net"
	"os"
	"path/filepath"
	"slices"

	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	"github.com/dockchains/dockchain/internal/sockets"
)

// Hints returns up to n (at least 1) of this node's most widely reachable addresses. It prefers public addresses that
// are not known to be unreachable, then LAN addresses. Container bridges and loopback are the last resort. If the node
// seems to be behind a router, the last address leads through a reachable peer.
func (h *Host) Hints(n int) []string {
	all := h.addrs()
	open := slices.DeleteFunc(filterAddrs(all, func(a ma.Multiaddr) bool { return !isRelayed(a) }), h.isUnreachable)
	direct := mostReachable(open, sockets.OutboundIP(h.cfg.Sockets), sockets.SystemOnly(h.cfg.Sockets, bridgeAddrs))
	relayed := filterAddrs(all, isRelayed)
	if len(relayed) == 0 {
		relayed = h.expectedRelayAddrs()
	}
	if len(relayed) > 0 && !h.seemsReachableAt(direct) {
		direct = append(direct[:min(len(direct), n-1)], relayed[0])
	}
	return fullAddrs(h.ID(), direct[:min(len(direct), n)])
}

// seemsReachableAt reports whether strangers can probably dial one of this node's addrs. A public IPv6 address alone
// needs proof, because home routers block it.
func (h *Host) seemsReachableAt(addrs []ma.Multiaddr) bool {
	reach := cmp.Or(h.cfg.Reach, h.policy.reach.status())
	return reach != ReachPrivate && slices.ContainsFunc(addrs, func(a ma.Multiaddr) bool {
		return isPublic(a) && (reach == ReachPublic || a[0].Code() != ma.P_IP6)
	})
}

// expectedRelayAddrs returns relay addresses through reachable peers, those that already relay first. A link may be
// printed seconds before this node has its slot. Even without a slot, dialling such an address joins the network.
func (h *Host) expectedRelayAddrs() []ma.Multiaddr {
	var relays, others []ma.Multiaddr
	for _, c := range h.serverConns() {
		a := circuitAddr(c.RemotePeer(), c.RemoteMultiaddr())
		if h.offersRelay(c.RemotePeer()) {
			relays = append(relays, a)
		} else {
			others = append(others, a)
		}
	}
	return append(relays, others...)
}

// isUnreachable reports whether a is a public address of this node that peers failed to dial.
func (h *Host) isUnreachable(a ma.Multiaddr) bool {
	_, unreachable := h.testedAddrs()
	return isPublic(a) && ma.Contains(unreachable, a)
}

// testedAddrs returns AutoNAT's results for this node's addresses.
func (h *Host) testedAddrs() (reachable, unreachable []ma.Multiaddr) {
	if tried, ok := h.base.(interface {
		ConfirmedAddrs() (reachable, unreachable, unknown []ma.Multiaddr)
	}); ok {
		reachable, unreachable, _ = tried.ConfirmedAddrs()
	}
	return reachable, unreachable
}

// mostReachable returns only the most widely reachable kind of address in addrs. From best to worst, the kinds are:
// public, on the outbound interface, on other networks, on local bridges, loopback. out is the IP of the outbound
// interface, and addresses with that IP come first. Listing the bridges is slow on a machine with many containers, so
// listBridges is called only if the result depends on them.
func mostReachable(addrs []ma.Multiaddr, out net.IP, listBridges func() []net.IP) []ma.Multiaddr {
	has := func(a ma.Multiaddr, ips ...net.IP) bool {
		of, err := manet.ToIP(a)
		return err == nil && slices.ContainsFunc(ips, of.Equal)
	}
	isPreferred := func(a ma.Multiaddr) bool { return isPublic(a) || (has(a, out) && !manet.IsIPLoopback(a)) }
	isExternal := func(a ma.Multiaddr) bool { return !manet.IsIPLoopback(a) }
	var bridges []net.IP
	if slices.ContainsFunc(addrs, isExternal) && !slices.ContainsFunc(addrs, isPreferred) {
		bridges = listBridges()
	}
	rank := func(a ma.Multiaddr) int {
		switch {
		case isPublic(a):
			return 0
		case manet.IsIPLoopback(a):
			return 4
		case out != nil && has(a, out):
			return 1
		case has(a, bridges...):
			return 3
		}
		return 2
	}
	best := 4
	for _, a := range addrs {
		best = min(best, rank(a))
	}
	found := filterAddrs(addrs, func(a ma.Multiaddr) bool { return rank(a) == best })
	first := func(a ma.Multiaddr) int {
		if has(a, out) {
			return 0
		}
		return 1
	}
	slices.SortStableFunc(found, func(a, b ma.Multiaddr) int { return first(a) - first(b) })
	return found
}

// bridgeAddrs returns this machine's IPs on bridge interfaces such as docker0. It finds them on Linux only.
func bridgeAddrs() (ips []net.IP) {
	all, _ := net.Interfaces()
	for _, i := range all {
		if _, err := os.Stat(filepath.Join("/sys/class/net", i.Name, "bridge")); err != nil {
			continue
		}
		addrs, _ := i.Addrs()
		for _, a := range addrs {
			if of, ok := a.(*net.IPNet); ok {
				ips = append(ips, of.IP)
			}
		}
	}
	return ips
}
