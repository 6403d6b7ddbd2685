package p2p

import (
	"context"
	"sync"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
)

// A Way is the discovery method that led a node without peers to its first network member.
type Way string

// The discovery methods.
const (
	ByKnown      Way = "known"         // a peer met before
	ByNeighbour  Way = "local-network" // found by mDNS
	ByBitTorrent Way = "bittorrent"    // found in the BitTorrent DHT
	ByDNS        Way = "dns"           // resolved from a /dnsaddr name in Config.Bootstrap
	ByBootstrap  Way = "bootstrap"     // listed in Config.Bootstrap
	ByAddress    Way = "address"       // address supplied by a user or a link
	ByCall       Way = "called"        // the peer dialled this node
)

// maxExpected limits the pending dials for which the node remembers how it discovered the peer.
const maxExpected = 1024

// joinTracker records how the node found its first peer, such as by mDNS or a bootstrap address.
type joinTracker struct {
	mu       sync.Mutex
	expected map[peer.ID]Way // discovery method of each peer being dialled
	way      Way             // how the first peer of this network was found; "" while none is connected
}

func newJoinTracker() *joinTracker { return &joinTracker{expected: map[peer.ID]Way{}} }

// CameBy returns how the node found its first peer of this network, such as by mDNS or a bootstrap address. It returns
// "" while no such peer is connected.
func (h *Host) CameBy() Way {
	h.joinTracker.mu.Lock()
	defer h.joinTracker.mu.Unlock()
	return h.joinTracker.way
}

// connectBy connects to a peer and records how the peer was discovered.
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

// recordJoin notes how peer id was discovered, such as by mDNS or a bootstrap address, if it is the first connected
// peer of this network. [Host.CameBy] returns that method.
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
			case h.cfg.MDNS && isLANAddr(c.RemoteMultiaddr()): // after mDNS discovery either side may dial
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

// recordLeave handles the disconnection of peer id. If no peer of this network remains, it clears the discovery method
// that [Host.CameBy] returns.
func (h *Host) recordLeave(id peer.ID) {
	h.joinTracker.take(id)
	if h.memberCount() > 0 {
		return
	}
	h.joinTracker.mu.Lock()
	defer h.joinTracker.mu.Unlock()
	h.joinTracker.way = ""
}
