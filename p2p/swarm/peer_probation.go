package swarm

import (
	"io"
	"slices"
	"time"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// The library hashes pieces in order, which can take seconds when CPUs are busy. A peer on probation (see peerTrust)
// is idle until its piece is verified, so this file verifies such pieces early.

// verifyProbationPiece hashes a complete piece immediately if one of its senders has yet to deliver valid data. Such a
// peer gets no further requests until then. If the piece is valid, its senders become trusted. The torrent library
// still verifies the piece itself later.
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

// isStalled reports whether the connection tracked by asked has been idle since the given time while the piece is
// still incomplete. That happens when other peers have to supply the rest of the piece.
func (s *Swarm) isStalled(asked *flow, ih metainfo.Infohash, piece uint32, since time.Time) bool {
	return asked.idleSince(since) && !s.isPieceComplete(ih, int(piece))
}

// isPieceComplete reports whether a piece is fully received and awaits verification.
func (s *Swarm) isPieceComplete(ih metainfo.Infohash, piece int) bool {
	f := s.fetchOf(ih)
	if f == nil {
		return false
	}
	return len(f.blame.sendersOf(piece)) > 0
}
