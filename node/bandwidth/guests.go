package bandwidth

import "cmp"

// Guests is the class of people without a node. It is not one of the swarm's: their door holds them to its rate.
const Guests = "guests"

// OfGuests is how many bytes a second guests get together now, 0 for no limit, and whether traffic is paused. Without a
// rate of their own, they get as much as peers may.
func (g *Governor) OfGuests() (rate int64, paused bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.applied.guestRate(), g.applied.paused
}

func (s state) guestRate() int64 { return cmp.Or(s.guests, s.limits.Upload) }

// CountGuests has their class in the status. traffic gives the bytes that they got, and their connections.
func (g *Governor) CountGuests(traffic func() (bytes int64, connections int)) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.guests = traffic
}

// guestRate changes that of guests, if the change names them.
func (c Change) guestRate(before int64) int64 {
	if r, ok := c.Classes[Guests]; ok {
		return r.Upload
	}
	return before
}
