package p2p

import (
	"cmp"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
)

const (
	// idlePeers is the number of connected peers up to which idle connections stay open.
	idlePeers = 32
	// A node stays connected to its nearestPeers in the DHT, which store the same records (Kademlia's k), and to
	// peersPerBucket in each bucket, so that lookups reach the whole keyspace.
	nearestPeers   = 20
	peersPerBucket = 2
)

// A linkState says how a peer is connected. Lower values are more dependable: the peer may close an inbound link.
type linkState int

const (
	linkOutbound linkState = iota
	linkInbound
	linkNone
)

// A peerState describes a peer that is connected or in the DHT routing table.
type peerState struct {
	id      peer.ID
	link    linkState
	inTable bool
	bucket  int  // leading bits that its DHT key shares with this node's
	needed  bool // for something other than the DHT
}

// planPeers returns the peers to dial and to disconnect. peers must be sorted by DHT distance, nearest first.
//
// A node closes only connections that it dialled. A peer that still wants the connection therefore dials once and
// keeps it, whichever release it runs, and nobody loses the peers that they chose.
func planPeers(peers []peerState) (dial, drop []peer.ID) {
	routing := routingPeers(peers)
	connected := 0
	for _, p := range peers {
		if p.link != linkNone {
			connected++
		} else if routing[p.id] {
			dial = append(dial, p.id)
		}
	}
	for _, p := range slices.Backward(peers) {
		if connected-len(drop) > idlePeers && p.link == linkOutbound && !p.needed && !routing[p.id] {
			drop = append(drop, p.id)
		}
	}
	return dial, drop
}

// routingPeers returns the peers that the DHT needs. peers must be sorted by DHT distance, nearest first.
func routingPeers(peers []peerState) map[peer.ID]bool {
	table := slices.DeleteFunc(slices.Clone(peers), func(p peerState) bool { return !p.inTable })
	far := table[min(len(table), nearestPeers):]
	slices.SortStableFunc(far, func(a, b peerState) int { return cmp.Compare(a.link, b.link) })
	chosen, inBucket := map[peer.ID]bool{}, map[int]int{}
	for i, p := range table {
		if i < nearestPeers || inBucket[p.bucket] < peersPerBucket {
			chosen[p.id] = true
			inBucket[p.bucket]++
		}
	}
	return chosen
}
