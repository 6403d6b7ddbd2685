package bandwidth

import (
	"cmp"

	"github.com/dockchains/dockchain/node/api"
)

// Guests is the class name of clients that pull without a node. The guest listener, not the swarm, enforces its rate.
const Guests = "guests"

// OfGuests returns the current total upload limit for guests (clients that run no node) in bytes per second, and
// whether traffic is paused. A rate of 0 means no limit. The default is the upload limit for peers.
func (g *Governor) OfGuests() (rate int64, paused bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.applied.guestRate(), g.applied.paused
}

func (s state) guestRate() int64 { return cmp.Or(s.guests, s.limits.Upload) }

// CountGuests makes Status report the traffic of guests, the clients that run no node. traffic returns the bytes sent
// to guests and their connection count.
func (g *Governor) CountGuests(traffic func() (bytes int64, connections int)) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.guests = traffic
}

// guestRateOf returns the upload limit that c sets for clients that run no node, in bytes per second. If c sets none,
// it returns before.
func guestRateOf(c api.LimitsChange, before int64) int64 {
	if r, ok := c.Classes[Guests]; ok {
		return r.Upload
	}
	return before
}
