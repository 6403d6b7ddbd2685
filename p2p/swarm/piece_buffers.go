package swarm

import (
	"sync"

	pp "github.com/anacrolix/torrent/peer_protocol"
)

// pieceBuffers are buffers for whole pieces, as long as those that the library reads them into.
var pieceBuffers = sync.Pool{New: func() any { b := make([]byte, nodeChunk); return &b }}

// swapBuffer takes the buffer of a piece that came whole, before the library has it written, and
// leaves another in its place: so nobody copies what is hashed later.
func (p *partialStorage) swapBuffer(m *pp.Message) {
	if m.PiecePtr == nil || cap(*m.PiecePtr) != nodeChunk {
		return
	}
	piece := int(m.Index)
	if _, all := p.layout.Extent(piece); m.Begin != 0 || int64(len(m.Piece)) != all {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.buffers[piece] = m.PiecePtr
	m.PiecePtr = pieceBuffers.Get().(*[]byte)
}

// takeBuffer gives a buffer of pieceBuffers that has a piece which the library writes, and what of it:
// the same that was kept, or a copy.
func (p *partialStorage) takeBuffer(piece int, b []byte) (*[]byte, []byte) {
	p.mu.Lock()
	kept := p.buffers[piece]
	delete(p.buffers, piece)
	p.mu.Unlock()
	if kept != nil && &(*kept)[:1][0] == &b[0] {
		return kept, b
	}
	buf := pieceBuffers.Get().(*[]byte)
	return buf, (*buf)[:copy(*buf, b)]
}
