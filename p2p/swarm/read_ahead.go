package swarm

import (
	"time"

	"github.com/anacrolix/torrent"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/superseed"
)

// readAheadPieces is the number of pieces after the read position that get priority. It is small because nodes must
// fetch the rest in different orders to have something to trade.
const readAheadPieces = 4

// prioritizeReadAhead raises the priority of the pieces that the reader (Job.Near) needs next.
func (f *fetch) prioritizeReadAhead() {
	if f.job.Near == nil {
		return
	}
	f.mu.Lock()
	p := f.partial
	f.mu.Unlock()
	off, ok := f.job.Near()
	if p == nil || !ok || off < 0 || off >= p.layout.Size {
		return
	}
	from := p.missingFrom(int(off / p.layout.PieceLength))
	f.peers.sendReadPosition(from)
	near := p.nextMissing(from, readAheadPieces)
	f.coDownloaders.withShare(func(s *superseed.Share, now time.Time) { s.Reads(from, near, now) })
	for _, i := range near {
		f.t.Piece(i).SetPriority(torrent.PiecePriorityHigh)
	}
}

// readsInOrder reports whether the torrent is being read while it downloads.
func (s *Swarm) readsInOrder(ih metainfo.Infohash) bool {
	f := s.fetchOf(ih)
	if f == nil || f.job.Near == nil {
		return false
	}
	_, ok := f.job.Near()
	return ok
}

// missingFrom returns the first unverified piece at or after from, or from if there is none.
func (p *partialStorage) missingFrom(from int) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := from; i < len(p.states); i++ {
		if p.states[i] != pieceVerified {
			return i
		}
	}
	return from
}

// nextMissing marks the next n missing pieces, starting at from, for read-ahead and returns those not marked before.
func (p *partialStorage) nextMissing(from, n int) []int {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.readAhead == nil {
		p.readAhead = make([]bool, len(p.states))
	}
	var out []int
	for i := max(from, 0); i < len(p.states) && n > 0; i++ {
		if p.states[i] == pieceVerified || p.webClaimed[i] {
			continue
		}
		if n--; !p.readAhead[i] {
			p.readAhead[i] = true
			out = append(out, i)
		}
	}
	return out
}

// isReadAhead reports whether piece i is marked for read-ahead.
func (p *partialStorage) isReadAhead(i int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.readAhead != nil && p.readAhead[i]
}
