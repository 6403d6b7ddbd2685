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

// joinTracker notes by which way the node came in.
type joinTracker struct {
	mu       sync.Mutex
	expected map[peer.ID]Way // who is being dialled
	way      Way             // empty while there are no members
}

func newJoinTracker() *joinTracker { return &joinTracker{expected: map[peer.ID]Way{}} }

// CameBy is the way by which the node came into the network, empty while it is alone.
func (h *Host) CameBy() Way {
	h.joinTracker.mu.Lock()
	defer h.joinTracker.mu.Unlock()
	return h.joinTracker.way
}

// connectBy connects to a peer that was found by a way.
func (h *Host) connectBy(ctx context.Context, info peer.AddrInfo, way Way) error {
	if h.base.Network().Connectedness(info.ID) != network.Connected {
		h.joinTracker.expect(info.ID, way)
	}
	err := h.connect(ctx, info)
	if err != nil {
		h.joinTracker.take(info.ID)
	}
	return err
}

func (a *joinTracker) expect(id peer.ID, way Way) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.expected) < maxExpected {
		a.expected[id] = way
	}
}

func (a *joinTracker) take(id peer.ID) Way {
	a.mu.Lock()
	defer a.mu.Unlock()
	way := a.expected[id]
	delete(a.expected, id)
	return way
}

// recordJoin is told of each peer that came.
func (h *Host) recordJoin(id peer.ID) {
	if !h.isMember(id) {
		return
	}
	way := h.joinTracker.take(id)
	if way == "" {
		way = ByCall
		for _, c := range h.base.Network().ConnsToPeer(id) {
			switch {
			case c.Stat().Direction == network.DirOutbound:
				way = ByAddress
			case h.cfg.MDNS && isLANAddr(c.RemoteMultiaddr()): // of two neighbours one calls
				way = ByNeighbour
			}
		}
	}
	h.joinTracker.mu.Lock()
	defer h.joinTracker.mu.Unlock()
	if h.joinTracker.way == "" {
		h.joinTracker.way = way
	}
}

// recordLeave is told when somebody left.
func (h *Host) recordLeave(id peer.ID) {
	h.joinTracker.take(id)
	if h.memberCount() > 0 {
		return
	}
	h.joinTracker.mu.Lock()
	defer h.joinTracker.mu.Unlock()
	h.joinTracker.way = ""
}
