package p2p

import (
	"maps"
	"net/netip"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
)

// relaySlots limits the slots at this relay to maxReservations, and to half of that for one IP address. Invited peers
// (see opInvite) are not counted, so they displace no unreachable node. The connection limit bounds their number.
type relaySlots struct {
	mu      sync.Mutex
	held    map[peer.ID]relaySlot
	invited map[peer.ID]int // number of pending invitations
}

type relaySlot struct {
	ip      netip.Addr
	expires time.Time
}

func newRelaySlots() *relaySlots {
	return &relaySlots{held: map[peer.ID]relaySlot{}, invited: map[peer.ID]int{}}
}

// invite exempts a peer's reservations from the limits until done is called.
func (s *relaySlots) invite(id peer.ID) (done func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.invited[id]++
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.invited[id]--
		if s.invited[id] == 0 {
			delete(s.invited, id)
		}
	}
}

// reserve takes or renews a slot for a peer at ip. It reports false if none is free.
func (s *relaySlots) reserve(id peer.ID, ip netip.Addr) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.invited[id] > 0 {
		return true
	}
	now := time.Now()
	maps.DeleteFunc(s.held, func(holder peer.ID, slot relaySlot) bool { return holder == id || now.After(slot.expires) })
	sameIP := 0
	for _, slot := range s.held {
		if slot.ip == ip {
			sameIP++
		}
	}
	if len(s.held) >= maxReservations || sameIP >= maxReservations/2 {
		return false
	}
	s.held[id] = relaySlot{ip, now.Add(reservationTTL)}
	return true
}

// release frees the slot of a disconnected peer.
func (s *relaySlots) release(id peer.ID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.held, id)
}
