package bandwidth

import "cmp"

// Guests is the class name of clients that pull without a node. The guest listener, not the swarm, enforces its rate.
const Guests = "guests"

// OfGuests returns the current total upload limit for guests in bytes per second (0 for none), and whether traffic is
// paused. The limit defaults to that of peers.
func (g *Governor) OfGuests() (rate int64, paused bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.applied.guestRate(), g.applied.paused
}

func (s state) guestRate() int64 { return cmp.Or(s.guests, s.limits.Upload) }

// CountGuests adds the Guests class to Status. traffic returns the bytes sent to guests and their connection count.
func (g *Governor) CountGuests(traffic func() (bytes int64, connections int)) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.guests = traffic
}

// guestRate returns the guest upload rate that c sets, or before if c sets none.
func (c Change) guestRate(before int64) int64 {
	if r, ok := c.Classes[Guests]; ok {
		return r.Upload
	}
	return before
}
