package swarm

import (
	"io"
	"slices"
	"time"
)

// The library hashes pieces in their order, and may take seconds to come to one in a herd that
// is short of processors. Who is new waits for nothing else: see peerTrust.

// verifyProbationPiece looks at a piece of which something was written. If it is all there and
// somebody new sent some of it, it is hashed now, and once more in its turn, which decides.
func (f *fetch) verifyProbationPiece(piece int) {
	f.mu.Lock()
	p := f.partial
	f.mu.Unlock()
	if p == nil {
		return
	}
	off, n := p.layout.Extent(piece)
	senders := f.blame.sendersOf(piece)
	if !slices.ContainsFunc(senders, func(peer string) bool { return !f.s.trusted.isProven(peer) }) {
		return
	}
	go func() {
		if p.writer.sync() != nil {
			return
		}
		if _, err := p.layout.Verify(piece, io.NewSectionReader(p.f, off, n)); err != nil {
			return
		}
		for _, peer := range senders {
			f.s.trust(peer)
		}
	}()
}

// isStalled says that a peer has owed nothing since then, and that what it sent of a piece has no
// verdict because others have to send the rest, or have done so.
func (s *Swarm) isStalled(asked *flow, ih Infohash, piece uint32, since time.Time) bool {
	return asked.idleSince(since) && !s.isPieceComplete(ih, int(piece))
}

// isComplete says whether a fetch has all bytes of a piece, and not yet the verdict on them.
func (s *Swarm) isPieceComplete(ih Infohash, piece int) bool {
	f := s.fetchOf(ih)
	if f == nil {
		return false
	}
	return len(f.blame.sendersOf(piece)) > 0
}
