package swarm

import (
	"time"

	"github.com/anacrolix/torrent"

	"github.com/dockchains/dockchain/p2p/swarm/superseed"
)

// readAheadPieces is how many pieces from where a reader is are asked for before others.
// The rest is asked for in an order of each node's own, which is what lets a herd
// give to one another; a few pieces more or less in the same order cost it little.
const readAheadPieces = 4

// prioritizeReadAhead asks first for the pieces that somebody reads next.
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

// readsInOrder says whether somebody reads a torrent while it is fetched.
func (s *Swarm) readsInOrder(ih Infohash) bool {
	f := s.fetchOf(ih)
	if f == nil || f.job.Near == nil {
		return false
	}
	_, ok := f.job.Near()
	return ok
}

// missingFrom is the first piece from one on that is missing, or that one.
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

// nextMissing are the first n pieces from one on that are missing, but for those
// that it gave before.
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

// isReadAhead says whether nextMissing gave a piece.
func (p *partialStorage) isReadAhead(i int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.readAhead != nil && p.readAhead[i]
}
