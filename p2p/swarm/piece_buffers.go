package swarm

import (
	"sync"

	pp "github.com/anacrolix/torrent/peer_protocol"
)

// pieceBuffers pools buffers for whole pieces, of the same size as the torrent library's read buffers.
var pieceBuffers = sync.Pool{New: func() any { b := make([]byte, nodeChunk); return &b }}

// swapBuffer takes over the buffer of a message that holds a complete piece and gives the torrent library a new
// buffer, to avoid a copy before hashing.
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

// takeBuffer returns a pooled buffer that holds b, and the slice with the data. It uses the buffer saved by swapBuffer
// if possible, and copies otherwise.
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
