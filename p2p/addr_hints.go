package p2p

import (
	"net"
	"path/filepath"
	"slices"

	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

// Hints are at most n of Addrs, n at least 1, that serve the most people: public
// ones that nobody found closed; where there are none, those of the local network, and one
// at a relay. Bridges of containers and loopback are named where there is nothing else.
func (h *Host) Hints(n int) []string {
	all := h.addrs()
	open := slices.DeleteFunc(filterAddrs(all, func(a ma.Multiaddr) bool { return !isRelayed(a) }), h.isUnreachable)
	direct := mostReachable(open, outboundAddr(), bridgeAddrs())
	if relayed := filterAddrs(all, isRelayed); len(relayed) > 0 && !slices.ContainsFunc(direct, isPublic) {
		direct = append(direct[:min(len(direct), n-1)], relayed[0])
	}
	return fullAddrs(h.ID(), direct[:min(len(direct), n)])
}

// isUnreachable tells that others tried a public address of this node in vain.
func (h *Host) isUnreachable(a ma.Multiaddr) bool {
	tried, ok := h.base.(interface {
		ConfirmedAddrs() (reachable, unreachable, unknown []ma.Multiaddr)
	})
	if !ok || !isPublic(a) {
		return false
	}
	_, unreachable, _ := tried.ConfirmedAddrs()
	return slices.ContainsFunc(unreachable, a.Equal)
}

// mostReachable are those of direct addresses that lead here from farthest away: public ones;
// else that of the interface by which this machine reaches others, whose IP is out; else
// those of other networks, then those of bridges to what runs on this machine, and last
// loopback. What has the IP out comes first.
func mostReachable(addrs []ma.Multiaddr, out net.IP, bridges []net.IP) []ma.Multiaddr {
	has := func(a ma.Multiaddr, ips ...net.IP) bool {
		of, err := manet.ToIP(a)
		return err == nil && slices.ContainsFunc(ips, of.Equal)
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

// outboundAddr is the address that this machine takes towards others, by its routes; nothing
// is sent. It is nil where there is no route.
func outboundAddr() net.IP {
	c, err := net.Dial("udp4", "198.51.100.1:9") // reserved for documentation (RFC 5737)
	if err != nil {
		return nil
	}
	defer c.Close()
	to, _ := c.LocalAddr().(*net.UDPAddr)
	if to == nil {
		return nil
	}
	return to.IP
}

// bridgeAddrs are the addresses of this machine on bridges, as container engines make them.
// Other systems than Linux are taken to have none.
func bridgeAddrs() (ips []net.IP) {
	bridges, _ := filepath.Glob("/sys/class/net/*/bridge")
	for _, path := range bridges {
		i, err := net.InterfaceByName(filepath.Base(filepath.Dir(path)))
		if err != nil {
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
