package swarm

import (
	"time"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// streamIdleTimeout is how long a stream to a node stays open while neither end wants pieces.
const streamIdleTimeout = 30 * time.Second

// closeIdleStreams closes the streams that are left over from finished transfers. The torrent library misses some,
// because super-seeding hides that both ends are complete. Peer exchange would keep them open for ever. A peer that
// still needs pieces redials.
func (s *Swarm) closeIdleStreams(now time.Time) {
	for _, w := range s.wires.filter(func(peerAddr) bool { return true }) {
		since := w.uninterestedSince.Load()
		if since != nil && now.Sub(*since) >= streamIdleTimeout && !s.isFetching(w.addr.ih) {
			_ = w.Close()
		}
	}
}

func (s *Swarm) isFetching(ih metainfo.Infohash) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	e := s.open[ih]
	return e != nil && e.fetching
}
