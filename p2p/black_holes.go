package p2p

import (
	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
)

// blackHoles holds the counters by which libp2p gives up UDP or IPv6 after many failed dials. They never expire, and
// cannot tell a filter from an outage.
type blackHoles struct {
	udp, ipv6 *swarm.BlackHoleSuccessCounter
}

// newBlackHoles returns counters with libp2p's default limits.
func newBlackHoles() blackHoles {
	return blackHoles{
		udp:  &swarm.BlackHoleSuccessCounter{N: 100, MinSuccesses: 5, Name: "UDP"},
		ipv6: &swarm.BlackHoleSuccessCounter{N: 100, MinSuccesses: 5, Name: "IPv6"},
	}
}

func (b blackHoles) option() libp2p.Option {
	return libp2p.ChainOptions(libp2p.UDPBlackHoleSuccessCounter(b.udp), libp2p.IPv6BlackHoleSuccessCounter(b.ipv6))
}

// unblock lets libp2p try UDP and IPv6 again.
func (b blackHoles) unblock() {
	for _, counter := range []*swarm.BlackHoleSuccessCounter{b.udp, b.ipv6} {
		if counter.State().String() == "Blocked" { // libp2p does not export the states
			counter.RecordResult(true) // resets a blocked counter
		}
	}
}

// unblockInOutage lets the next dial use UDP and IPv6 if the node has no outside peer.
func (h *Host) unblockInOutage() {
	if !h.rejoin.hasOutside() {
		h.blackHoles.unblock()
	}
}
