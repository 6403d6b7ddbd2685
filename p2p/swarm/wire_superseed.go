package swarm

import (
	"bytes"
	"encoding/binary"
	"time"

	"github.com/dockchains/dockchain/p2p/swarm/superseed"
)

// joinSuperseed starts super-seeding the torrent to the peer.
func (w *wireConn) joinSuperseed(shape superseed.Shape) {
	h, v := w.s.superseeds.join(w.addr.ih, shape, w.queueHave)
	w.mu.Lock()
	closed, reader, early := w.closed, w.peerReadPos, bytes.Clone(w.earlyPieces)
	if !closed {
		w.group, w.visitor = h, v
	}
	w.mu.Unlock()
	w.withVisitor(func(v *superseed.Visitor) { updateVisitor(v, frameBitfield, early, time.Now()) })
	if reader >= 0 {
		w.withVisitor(func(v *superseed.Visitor) { v.Reads(reader, time.Now()) })
	}
	if closed {
		w.s.superseeds.leave(h, v)
		return
	}
}

// withVisitor calls f with the peer's super-seeding state under the group's lock, if the peer is being super-seeded.
func (w *wireConn) withVisitor(f func(v *superseed.Visitor)) {
	w.mu.Lock()
	h, v := w.group, w.visitor
	w.mu.Unlock()
	if h == nil {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	f(v)
}

func updateVisitor(v *superseed.Visitor, kind int, body []byte, now time.Time) {
	switch kind {
	case frameHave:
		v.Has(int(binary.BigEndian.Uint32(body)), now)
	case frameHaveAll:
		v.HasAll(now)
	case frameBitfield:
		for piece := range piecesOf(body) {
			v.Has(piece, now)
		}
	}
}

// recordEarlyPieces keeps announcements that arrive before joinSuperseed. Without them, a peer that resumes a download
// would be offered only pieces that it has.
func (w *wireConn) recordEarlyPieces(kind int, body []byte) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case w.visitor != nil:
	case kind == frameBitfield:
		w.earlyPieces = bytes.Clone(body)
	case kind == frameHave && binary.BigEndian.Uint32(body) < maxPieces:
		piece := int(binary.BigEndian.Uint32(body))
		w.earlyPieces = append(w.earlyPieces, make([]byte, max(piece/8+1-len(w.earlyPieces), 0))...)
		w.earlyPieces[piece/8] |= 0x80 >> (piece % 8)
	}
}
