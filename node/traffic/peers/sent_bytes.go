package peers

import (
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/lru"
)

// maxSentPeers limits the peers for which sent bytes are counted, to the most recent.
const maxSentPeers = 1024

// sentBytes counts the bytes sent to each peer in the last 24 hours. It is safe for concurrent use.
type sentBytes struct {
	mu     sync.Mutex
	byPeer *lru.LRU[string, *hourlyBytes]
}

// hourlyBytes is a ring, indexed by the hour of the day.
type hourlyBytes [24]struct{ hour, bytes int64 }

func newSentBytes() *sentBytes {
	return &sentBytes{byPeer: lru.New[string, *hourlyBytes](maxSentPeers)}
}

func (s *sentBytes) add(id string, n int64, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	ring, ok := s.byPeer.Get(id)
	if !ok {
		ring = new(hourlyBytes)
		s.byPeer.Set(id, ring)
	}
	slot, hour := &ring[now.UTC().Hour()], now.Unix()/3600
	if slot.hour != hour {
		slot.hour, slot.bytes = hour, 0
	}
	slot.bytes += n
}

func (s *sentBytes) lastDay(id string, now time.Time) (sum int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if ring, ok := s.byPeer.Peek(id); ok {
		for _, slot := range ring {
			if now.Unix()/3600-slot.hour < int64(len(ring)) {
				sum += slot.bytes
			}
		}
	}
	return sum
}

// CountSent records that n bytes of images were sent to the peer with the given ID.
func (ps *Peers) CountSent(id string, n int64) { ps.sent.add(id, n, time.Now()) }
