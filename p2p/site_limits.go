package p2p

import (
	"math"
	"net/netip"

	rcmgr "github.com/libp2p/go-libp2p/p2p/host/resource-manager"
	"github.com/libp2p/go-libp2p/x/rate"
)

// A site is everything behind one public address, such as an office, a cluster or a cloud NAT. A site may use at most
// half of the connections, so that others can always connect. libp2p's default of 8 assumes that hosts have their own
// addresses.
//
// In privateNetworks only the global limits apply, because each node there has its own address and was admitted by the
// operator.

// minSiteConns is the lower bound of the limit on connections from one public IP address.
const minSiteConns = 16

// siteShare returns how many connections may come from one public IP address. conns is the node's total limit.
func siteShare(conns int) int { return max(conns/2, minSiteConns) }

// Prefix lengths by which IP addresses are grouped for connection limits. One IPv6 site, such as an office, usually
// has a /56 or a /48.
const (
	sitePrefixIP4, sitePrefixIP6, wideSitePrefixIP6 = 32, 56, 48

	// siteConnRate is the allowed rate of new connections per second from one public IPv4 address or IPv6 subnet. The
	// burst is triesPerNode times that source's connection limit, because a node dials several addresses.
	siteConnRate = 10
	triesPerNode = 4
)

// siteLimits returns the options that limit the number and rate of connections from one public IPv4 address or IPv6
// subnet. conns is the node's total connection limit.
func siteLimits(conns int) []rcmgr.Option {
	site := siteShare(conns)
	var own4, own6 []rcmgr.NetworkPrefixLimit
	var unlimited []rate.PrefixLimit
	for _, n := range privateNetworks() {
		ones, _ := n.Mask.Size()
		ip, _ := netip.AddrFromSlice(n.IP)
		prefix := netip.PrefixFrom(ip.Unmap(), ones)
		unlimited = append(unlimited, rate.PrefixLimit{Prefix: prefix})
		if limit := (rcmgr.NetworkPrefixLimit{Network: prefix, ConnCount: math.MaxInt}); prefix.Addr().Is4() {
			own4 = append(own4, limit)
		} else {
			own6 = append(own6, limit)
		}
	}
	arrivals := rate.Limit{RPS: siteConnRate, Burst: triesPerNode * site}
	return []rcmgr.Option{
		rcmgr.WithNetworkPrefixLimit(own4, own6),
		rcmgr.WithLimitPerSubnet(
			[]rcmgr.ConnLimitPerSubnet{{PrefixLength: sitePrefixIP4, ConnCount: site}},
			[]rcmgr.ConnLimitPerSubnet{{PrefixLength: sitePrefixIP6, ConnCount: site}, {PrefixLength: wideSitePrefixIP6, ConnCount: site}},
		),
		rcmgr.WithConnRateLimiters(&rate.Limiter{
			NetworkPrefixLimits: unlimited,
			SubnetRateLimiter: rate.SubnetLimiter{
				IPv4SubnetLimits: []rate.SubnetLimit{{PrefixLength: sitePrefixIP4, Limit: arrivals}},
				IPv6SubnetLimits: []rate.SubnetLimit{{PrefixLength: sitePrefixIP6, Limit: arrivals}, {PrefixLength: wideSitePrefixIP6, Limit: arrivals}},
			},
		}),
	}
}
