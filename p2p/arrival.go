package p2p

import (
	"context"
	"sync"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
)

// A Way is how a node came into the network: what led to the first member it met since it
// had none.
type Way string

// The ways into the network.
const (
	ByKnown      Way = "known"         // a peer met before
	ByNeighbour  Way = "local-network" // it was heard there
	ByBitTorrent Way = "bittorrent"    // its address was found in BitTorrent's DHT
	ByDNS        Way = "dns"           // a name of Config.Bootstrap has it among its addresses
	ByBootstrap  Way = "bootstrap"     // Config.Bootstrap has it
	ByAddress    Way = "address"       // a person or a link gave its address
	ByCall       Way = "called"        // it dialled this node
)

// maxExpected bounds whom an arrival waits for.
const maxExpected = 1024

// arrival notes by which way the node came in.
type arrival struct {
	mu       sync.Mutex
	expected map[peer.ID]Way // who is being dialled
	way      Way             // empty while there are no members
}

func newArrival() *arrival { return &arrival{expected: map[peer.ID]Way{}} }

// CameBy is the way by which the node came into the network, empty while it is alone.
func (h *Host) CameBy() Way {
	h.arrival.mu.Lock()
	defer h.arrival.mu.Unlock()
	return h.arrival.way
}

// connectBy connects to a peer that was found by a way.
func (h *Host) connectBy(ctx context.Context, info peer.AddrInfo, way Way) error {
	if h.lib.Network().Connectedness(info.ID) != network.Connected {
		h.arrival.expect(info.ID, way)
	}
	err := h.connect(ctx, info)
	if err != nil {
		h.arrival.take(info.ID)
	}
	return err
}

func (a *arrival) expect(id peer.ID, way Way) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.expected) < maxExpected {
		a.expected[id] = way
	}
}

func (a *arrival) take(id peer.ID) Way {
	a.mu.Lock()
	defer a.mu.Unlock()
	way := a.expected[id]
	delete(a.expected, id)
	return way
}

// noteArrival is told of each peer that came.
func (h *Host) noteArrival(id peer.ID) {
	if !h.isMember(id) {
		return
	}
	way := h.arrival.take(id)
	if way == "" {
		way = ByCall
		for _, c := range h.lib.Network().ConnsToPeer(id) {
			switch {
			case c.Stat().Direction == network.DirOutbound:
				way = ByAddress
			case h.cfg.MDNS && isNear(c.RemoteMultiaddr()): // of two neighbours one calls
				way = ByNeighbour
			}
		}
	}
	h.arrival.mu.Lock()
	defer h.arrival.mu.Unlock()
	if h.arrival.way == "" {
		h.arrival.way = way
	}
}

// noteParting is told when somebody left.
func (h *Host) noteParting(id peer.ID) {
	h.arrival.take(id)
	if h.members() > 0 {
		return
	}
	h.arrival.mu.Lock()
	defer h.arrival.mu.Unlock()
	h.arrival.way = ""
}
