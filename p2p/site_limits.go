package p2p

import (
	"math"
	"net/netip"

	rcmgr "github.com/libp2p/go-libp2p/p2p/host/resource-manager"
	"github.com/libp2p/go-libp2p/x/rate"
)

// A site is all that comes from one public address: an office, a cluster, the customers
// of a cloud's NAT. It gets half of the connections at most, so that others always find
// room. libp2p's own limit is 8, for hosts that live in the open.
//
// On own networks, see privateNetworks, every node has an address of its own and is somebody
// whom the operator let in: only the limits of all connections hold there.

// minSiteConns is what a site gets however few connections there are.
const minSiteConns = 16

// siteShare is how many of all connections one site may have.
func siteShare(conns int) int { return max(conns/2, minSiteConns) }

// Sites are told apart by prefixes of their addresses: IPv6 gives a site a /56 or a /48.
const (
	sitePrefixIP4, sitePrefixIP6, wideSitePrefixIP6 = 32, 56, 48

	// siteConnRate is how fast a site may connect, after as many at once as it may
	// have: each node tries several of a host's addresses.
	siteConnRate = 10
	triesPerNode = 4
)

// siteLimits bound the connections of one site, and how fast they come.
func siteLimits(conns int) []rcmgr.Option {
	site := siteShare(conns)
	var own4, own6 []rcmgr.NetworkPrefixLimit
	var unhurried []rate.PrefixLimit
	for _, n := range privateNetworks() {
		ones, _ := n.Mask.Size()
		ip, _ := netip.AddrFromSlice(n.IP)
		prefix := netip.PrefixFrom(ip.Unmap(), ones)
		unhurried = append(unhurried, rate.PrefixLimit{Prefix: prefix})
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
			NetworkPrefixLimits: unhurried,
			SubnetRateLimiter: rate.SubnetLimiter{
				IPv4SubnetLimits: []rate.SubnetLimit{{PrefixLength: sitePrefixIP4, Limit: arrivals}},
				IPv6SubnetLimits: []rate.SubnetLimit{{PrefixLength: sitePrefixIP6, Limit: arrivals}, {PrefixLength: wideSitePrefixIP6, Limit: arrivals}},
			},
		}),
	}
}
