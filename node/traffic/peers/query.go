package peers

import (
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/reputation"
)

const (
	// MaxParallelQueries bounds the peers that a search asks at once without a ping, and again those after one.
	MaxParallelQueries = 8
	// MaxConnectedQueries limits how many already connected peers a search asks, in addition to the peers that it
	// finds in the DHT.
	MaxConnectedQueries = 16
	// QueryTimeout is the timeout of one request to a peer.
	QueryTimeout = 10 * time.Second
	// LookupInterval is the pause between repeated DHT searches for peers that have some content, while too few have
	// been found.
	LookupInterval = 500 * time.Millisecond
	// MaxProviders limits the peers taken from one DHT lookup of who has some content.
	MaxProviders = 32
)

// GroupByPeer groups multiaddrs by peer ID, so that all addresses of a peer can go into one dial. Separate concurrent
// dials would leave the choice of transport to chance.
func GroupByPeer(addrs []string) map[peer.ID][]string {
	out := map[peer.ID][]string{}
	for _, a := range addrs {
		if info, err := peer.AddrInfoFromString(a); err == nil {
			out[info.ID] = append(out[info.ID], a)
		}
	}
	return out
}

// rank returns ids with the best reputation first. Equal peers keep their order.
func (ps *Peers) rank(ids []peer.ID) []peer.ID {
	names := PeerStrings(ids)
	byName := make(map[string]peer.ID, len(ids))
	for i, name := range names {
		byName[name] = ids[i]
	}
	out := make([]peer.ID, len(ids))
	for i, name := range ps.deps.Reputation.Rank(reputation.Peer, names) {
		out[i] = byName[name]
	}
	return out
}

// PeerStrings converts peer IDs to the strings that package reputation uses.
func PeerStrings(ids []peer.ID) []string {
	out := make([]string, len(ids))
	for i, id := range ids {
		out[i] = id.String()
	}
	return out
}

// FullIndexKey returns the DHT key that nodes with all logs announce.
func FullIndexKey() []byte { return []byte("/full-index") }
