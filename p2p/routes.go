package p2p

import (
	"net"
	"net/netip"
	"time"

	"github.com/libp2p/go-netroute"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/p2p/lan"
)

const (
	routeTTL        = 5 * time.Second // how long a route lookup is cached; short, as laptops join and leave VPNs
	maxCachedRoutes = 4096
)

// A routeCache remembers, for each IP, whether this machine has a route to it other than the route to the internet.
type routeCache struct {
	stack   sockets.Stack
	results *lru.LRU[netip.Addr, cachedRoute]
}

type cachedRoute struct {
	local bool
	at    time.Time
}

func newRouteCache(stack sockets.Stack) *routeCache {
	return &routeCache{stack, lru.New[netip.Addr, cachedRoute](maxCachedRoutes)}
}

func (c *routeCache) has(ip netip.Addr) bool {
	if c.stack != nil {
		return true // only the operating system's routes are known; see hasLocalRoute
	}
	r, ok := c.results.Get(ip)
	if !ok || time.Since(r.at) > routeTTL {
		r = cachedRoute{local: hasLocalRoute(ip), at: time.Now()}
		c.results.Set(ip, r)
	}
	return r.local
}

// hasLocalRoute reports whether this machine routes ip differently from the internet: to an attached network, into a
// VPN, or by a static route. It sends no packet. It also returns true if the route is unknown, because the dial then
// either fails on this machine or is the only way to find out.
func hasLocalRoute(ip netip.Addr) bool {
	internet := net.ParseIP("198.51.100.1") // reserved for documentation (RFC 5737, RFC 3849)
	if ip.Is6() {
		internet = net.ParseIP("2001:db8::1")
	}
	router, err := netroute.New()
	if err != nil {
		return true
	}
	device, gateway, _, err := router.Route(ip.AsSlice())
	if err != nil || device == nil {
		return true
	}
	defaultDevice, defaultGateway, _, err := router.Route(internet)
	if err != nil || defaultDevice == nil {
		return true
	}
	return device.Index != defaultDevice.Index || !gateway.Equal(defaultGateway) || lan.HasRoute(ip)
}
