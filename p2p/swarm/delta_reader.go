package swarm

import (
	"encoding/binary"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// A deltaReader stands between a wire and its stream where only parts of blocks are missing: see
// gaps. What the library asks for it cuts down, and of the answers it makes what the library
// expects. Until the first such request bytes pass as they are.
type deltaReader struct {
	r io.Reader
	w *wireConn

	active atomic.Bool
	mu     sync.Mutex
	blocks []*deltaBlock
	open   int // parts that were asked for

	// Of the reading side.
	skip         int64  // bytes of the message under way, or of the handshake, that pass as they are
	head         []byte // of the message that begins
	passed       int    // how many of them the wire has already
	part         *deltaBlock
	fill         []byte // where the rest of the part belongs that comes now
	out          []byte // for the wire
	buf          []byte // has out
	err          error
	lastNotified time.Time
}

// A deltaBlock is a block that is put together.
type deltaBlock struct {
	blockRequest
	ranges   []blockRequest // as they were asked for
	pending  []blockRequest // have no answer yet
	data     []byte         // of the parts, one after another
	rejected bool
}

// bufferFor is where the bytes of a part belong that comes.
func (o *deltaBlock) bufferFor(part blockRequest) []byte {
	from, all := 0, 0
	for _, other := range o.ranges {
		if other.begin < part.begin {
			from += int(other.n)
		}
		all += int(other.n)
	}
	if o.data == nil {
		o.data = make([]byte, all)
	}
	return o.data[from:][:part.n]
}

func (w *wireConn) newDeltaReader(r io.Reader) *deltaReader {
	return &deltaReader{r: r, w: w, skip: int64(handshakeSize)}
}

// rewriteRequests gives what the peer is to hear of whole messages of the library.
func (m *deltaReader) rewriteRequests(b []byte) []byte {
	g, p := m.w.s.gapsOf(m.w.addr.ih)
	if g == nil {
		return b
	}
	var out []byte
	from := 0 // what was not added to out
	for at := 0; at+4 < len(b); {
		end := at + 4 + int(binary.BigEndian.Uint32(b[at:]))
		if end > len(b) {
			break // the handshake
		}
		if end == at+4+13 {
			if instead, ok := m.rewriteRequest(g, p, b[at+4], parseBlockRequest(b[at+5:end])); ok {
				out = append(append(out, b[from:at]...), instead...)
				from = end
			}
		}
		at = end
	}
	if from == 0 {
		return b
	}
	return append(out, b[from:]...)
}

// rewriteRequest are the messages in the place of a request, or of what takes it back.
func (m *deltaReader) rewriteRequest(g *gaps, p *partialStorage, kind byte, a blockRequest) (b []byte, ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	i := slices.IndexFunc(m.blocks, func(o *deltaBlock) bool { return o.blockRequest == a })
	var parts []blockRequest
	switch {
	case kind == frameCancel && i >= 0:
		parts = m.blocks[i].pending
	case kind == frameRequest && i < 0 && m.open < maxOpenRanges:
		off, inside := inPiece(p.layout, int64(a.piece), int64(a.begin), int64(a.n))
		if !inside {
			return nil, false
		}
		if parts = g.missingRanges(a, off+int64(a.begin)); len(parts) == 0 {
			return nil, false
		}
		m.blocks = append(m.blocks, &deltaBlock{blockRequest: a, ranges: parts, pending: slices.Clone(parts)})
		m.open += len(parts)
		m.active.Store(true)
	default:
		return nil, false
	}
	for _, part := range parts {
		b = append(b, encodeRequest(kind, part)...)
	}
	return b, true
}

// encodeRequest is a request, or what takes one back or rejects it.
func encodeRequest(kind byte, a blockRequest) []byte {
	b := binary.BigEndian.AppendUint32([]byte{0, 0, 0, 13, kind}, a.piece)
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(b, a.begin), a.n)
}

// expectedLen is how long the part is that was asked for there, 0 if none was.
func (m *deltaReader) expectedLen(r requestKey) int64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, o := range m.blocks {
		for _, part := range o.pending {
			if part.requestKey == r {
				return int64(part.n)
			}
		}
	}
	return 0
}

// expectedLen is how long the answer to a request is to be, 0 if none was made. The flow knows those
// of the library alone.
func (w *wireConn) expectedLen(r requestKey) int64 {
	if n := w.delta.expectedLen(r); n > 0 {
		return n
	}
	return w.flow.expectedLen(r)
}

// Read implements io.Reader.
func (m *deltaReader) Read(b []byte) (int, error) {
	for {
		if len(m.out) > 0 {
			n := copy(b, m.out)
			m.out = m.out[n:]
			return n, nil
		}
		if err := m.err; err != nil {
			m.err = nil
			return 0, err
		}
		n, err := m.r.Read(b)
		if !m.active.Load() { // so no answer to a request for a part is among it
			m.follow(b[:n])
			return n, err
		}
		m.err = err
		m.out = m.buf[:0]
		m.consume(b[:n])
		m.buf = m.out
		if n == 0 && err == nil {
			return 0, nil
		}
	}
}

// follow keeps track of messages that pass as they are.
func (m *deltaReader) follow(b []byte) {
	for len(b) > 0 {
		if m.skip > 0 {
			n := min(m.skip, int64(len(b)))
			m.skip -= n
			b = b[n:]
			continue
		}
		m.head = append(m.head, b[0])
		b = b[1:]
		if m.passed = len(m.head); m.passed == 4 {
			m.skip = int64(binary.BigEndian.Uint32(m.head))
			m.head, m.passed = m.head[:0], 0
		}
	}
}

// consume looks at what came, and adds to out what the wire is to read.
func (m *deltaReader) consume(b []byte) {
	for len(b) > 0 {
		switch {
		case m.skip > 0:
			n := min(m.skip, int64(len(b)))
			m.out = append(m.out, b[:n]...)
			m.skip -= n
			b = b[n:]
		case len(m.fill) > 0:
			n := copy(m.fill, b)
			m.fill = m.fill[n:]
			b = b[n:]
			m.notifyActive()
			if len(m.fill) == 0 {
				m.finishBlock()
			}
		default:
			m.head = append(m.head, b[0])
			b = b[1:]
			m.begin()
		}
	}
}

// begin looks at a message as soon as enough of it is in to tell what it is.
func (m *deltaReader) begin() {
	if len(m.head) < 4 {
		return
	}
	length := int64(binary.BigEndian.Uint32(m.head))
	if m.passed == 0 && length > 0 {
		if len(m.head) < 5 {
			return
		}
		kind := m.head[4]
		isPart := kind == framePiece && length > 9 && length <= 9+maxChunk
		isReject := kind == frameReject && length == 13
		switch {
		case isPart && len(m.head) < pieceHeaderSize, isReject && len(m.head) < 4+13:
			return
		case isPart && m.onRange(blockRequest{parseRequestKey(m.head[5:]), uint32(length - 9)}), isReject && m.onReject(parseBlockRequest(m.head[5:])):
			m.head = m.head[:0]
			return
		}
	}
	m.out = append(m.out, m.head[m.passed:]...)
	m.skip = 4 + length - int64(len(m.head))
	m.head, m.passed = m.head[:0], 0
}

// matchResponse finds the block of which a part was asked for, which has its answer now.
func (m *deltaReader) matchResponse(part blockRequest) *deltaBlock {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, o := range m.blocks {
		if i := slices.Index(o.pending, part); i >= 0 {
			o.pending = slices.Delete(o.pending, i, i+1)
			m.open--
			return o
		}
	}
	return nil
}

// onRange says whether an answer is that to a request for a part, which then goes where it belongs.
func (m *deltaReader) onRange(part blockRequest) bool {
	if m.part = m.matchResponse(part); m.part == nil {
		if g, _ := m.w.s.gapsOf(m.w.addr.ih); g != nil {
			g.recordSent(blockSender{m.w.addr.peer, part.requestKey}, nil)
		}
		return false
	}
	m.fill = m.part.bufferFor(part)
	return true
}

func (m *deltaReader) onReject(part blockRequest) bool {
	if m.part = m.matchResponse(part); m.part == nil {
		return false
	}
	m.part.rejected = true
	m.finishBlock()
	return true
}

// notifyActive says now and then that the peer sends.
func (m *deltaReader) notifyActive() {
	if now := time.Now(); now.Sub(m.lastNotified) > watchdogInterval {
		m.lastNotified = now
		m.w.flow.onData(0, now)
		m.w.in.onActivity()
	}
}

// finishBlock gives the wire a block whose parts have all been answered, or that it was rejected.
func (m *deltaReader) finishBlock() {
	o := m.part
	m.part = nil
	if len(o.pending) > 0 {
		return
	}
	m.mu.Lock()
	m.blocks = slices.DeleteFunc(m.blocks, func(other *deltaBlock) bool { return other == o })
	m.mu.Unlock()
	if o.rejected || !m.assemble(o) {
		m.out = append(m.out, encodeRequest(frameReject, o.blockRequest)...)
	}
}

// assemble gives the wire a block of what came and of what is here.
func (m *deltaReader) assemble(o *deltaBlock) bool {
	g, p := m.w.s.gapsOf(m.w.addr.ih)
	if g == nil {
		return false // the fetch is over
	}
	off, _ := p.layout.Extent(int(o.piece))
	off += int64(o.begin)
	head := binary.BigEndian.AppendUint32(nil, pieceHeaderSize-4+o.n)
	head = binary.BigEndian.AppendUint32(append(head, framePiece), o.piece)
	head = binary.BigEndian.AppendUint32(head, o.begin)
	before := len(m.out)
	m.out = slices.Grow(append(m.out, head...), int(o.n))
	b := m.out[len(m.out):][:o.n]
	if _, err := p.f.ReadAt(b, off); err != nil {
		m.out = m.out[:before]
		g.markCorrupt(int(o.piece))
		return false
	}
	for _, part := range o.ranges {
		copy(b[part.begin-o.begin:], o.bufferFor(part))
	}
	m.out = m.out[:len(m.out)+int(o.n)]
	m.w.s.reusedBytes.Add(int64(o.n) - int64(len(o.data)))
	g.recordSent(blockSender{m.w.addr.peer, o.requestKey}, o.ranges)
	return true
}
