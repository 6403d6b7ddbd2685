package peers

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/reputation"
)

const (
	// MaxParallelQueries bounds the peers asked at once.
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

// EachPeer calls f concurrently for peers that may have the content with the given DHT key. It works in rounds: first
// connected peers, then those that a DHT lookup finds. f may get the same peer again after QueryTimeout. EachPeer
// stops when ctx ends, or when the optional callback enough returns true after a round. It waits for all calls of f.
func (ps *Peers) EachPeer(ctx context.Context, key []byte, f func(peer.ID), enough func() bool) {
	var wg sync.WaitGroup
	defer wg.Wait()
	var asking atomic.Int32
	slots := make(chan struct{}, MaxParallelQueries)
	asked := map[peer.ID]time.Time{}
	ask := func(p peer.ID) {
		if last, ok := asked[p]; p == ps.deps.Net.ID() || ok && time.Since(last) < QueryTimeout {
			return
		}
		select {
		case slots <- struct{}{}:
		case <-ctx.Done():
			return
		}
		asked[p] = time.Now()
		asking.Add(1)
		wg.Go(func() {
			defer func() {
				asking.Add(-1)
				<-slots
			}()
			f(p)
		})
	}
	for ctx.Err() == nil {
		connected := PeerStrings(ps.deps.Net.Connected())
		for _, s := range ps.deps.Reputation.Rank(reputation.Peer, connected)[:min(len(connected), MaxConnectedQueries)] {
			if p, err := peer.Decode(s); err == nil {
				ask(p)
			}
		}
		for info := range ps.deps.Net.FindProviders(ctx, key, MaxProviders) {
			ask(info.ID)
		}
		retry.Sleep(ctx, LookupInterval)
		if enough != nil && asking.Load() == 0 && enough() {
			return
		}
	}
}

// PeerStrings converts peer IDs to the strings that package reputation uses.
func PeerStrings(ids []peer.ID) []string {
	out := make([]string, len(ids))
	for i, id := range ids {
		out[i] = id.String()
	}
	return out
}
