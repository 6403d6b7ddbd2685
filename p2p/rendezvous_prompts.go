package p2p

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/dockchains/dockchain/internal/sockets"
)

// promptInterval is the minimum time between two searches that ignore the backoff.
const promptInterval = time.Minute

// searchState is what the search for this network's nodes in the BitTorrent DHT shares with the rest of the host.
type searchState struct {
	wake       *signal
	isPrompted atomic.Bool
	answered   atomic.Pointer[bool] // whether the DHT answered the latest search; nil before the first has ended
}

func (s *searchState) hasEnded() bool { return s.answered.Load() != nil }

// SeekPeers makes a node without an outside peer search the BitTorrent DHT again, because its user needs the network
// now. It does not block, and causes at most one search a minute.
func (h *Host) SeekPeers() {
	if h.search.hasEnded() && !h.rejoin.hasOutside() {
		h.search.isPrompted.Store(true)
		h.search.wake.broadcast()
	}
}

// SearchResult reports whether the BitTorrent DHT answered the latest search for this network's nodes. hasSearched is
// false until the first search has ended.
func (h *Host) SearchResult() (answered, hasSearched bool) {
	result := h.search.answered.Load()
	return result != nil && *result, result != nil
}

// seekPeersAfterMoves calls SeekPeers whenever the machine's address towards the internet changes, until ctx is done.
// Addresses on container bridges come and go, and do not count.
func (h *Host) seekPeersAfterMoves(ctx context.Context) error {
	var last string
	for {
		moved := h.presence.moved.wait()
		own, _ := h.base.Network().InterfaceListenAddresses() // an error counts as a change
		if now := fmt.Sprint(sockets.OutboundIP(h.cfg.Sockets), filterAddrs(own, isPublic)); now != last {
			last = now
			h.SeekPeers()
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-moved:
		}
	}
}
