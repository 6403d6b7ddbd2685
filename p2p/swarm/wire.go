package swarm

import (
	"bytes"
	"encoding/binary"
	"iter"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dockchains/dockchain/p2p/press"
	"github.com/dockchains/dockchain/p2p/swarm/superseed"
)

const (
	haveSize = 9
	// haveDelay is the least time between messages that tell of pieces: what is to be told
	// meanwhile goes out together.
	haveDelay = 10 * time.Millisecond
	// maxCoalescedWrite bounds what is copied to go out together with such messages, in bytes.
	maxCoalescedWrite = 16 << 10
)

// A wireConn is a stream to a peer of ours as the library sees it. It follows what
// passes in both directions, and puts in a few words of its own between two
// messages, which no other program could tell from the library's:
//
//   - Where the library announces a whole torrent, the peer is told that there is
//     nothing, and then of one piece after another, as package superseed says.
//   - A peer whose preamble says so reads the content from its beginning while it comes;
//     one that suggests a piece to a whole holder waits for that piece next. It is told
//     of pieces in that order, as far as others were not.
//   - When a peer has sent most of what was asked for, the library reads a
//     "suggest piece" (BEP 6), which has it ask for more. By itself it asks for
//     more only when the peer owes nothing any more: a round trip lost each time.
//   - What the peer asks for is answered here, and the library never hears of it: see serve.
//   - Of a peer that is new only one piece is asked: see peerTrust.
//   - Messages that announce pieces right after others wait a few milliseconds for one
//     another: in a large herd they would be most of all packets.
type wireConn struct {
	conn
	s    *Swarm
	addr peerAddr
	in   *frameGuard
	flow *flow
	// choked says that the peer does not let itself be asked, as at first.
	choked atomic.Bool

	sentReadPos atomic.Int64 // 1 more than the piece that the peer was told is read next here
	// Of the reading side, which is one goroutine.
	inject []byte // for the library to read, between two messages
	pieces bool   // the last message was a piece

	requests     requestQueue
	wan          bool          // the connection leaves this machine and its networks
	compressedID atomic.Uint32 // what the peer calls packed, 0 if it does not know that
	link         press.Link    // of the goroutine that serves
	delta        *deltaReader
	// wmu is held while something is written. It guards out, decided
	// and back, and may be held when herd.mu is taken, not the other way round.
	wmu      sync.Mutex
	out      frameScanner
	haveAll  []byte // the byte that announces the whole torrent, in that portion
	decided  bool   // what the peer is told of has been settled
	throttle requestThrottle

	// mu guards what follows.
	mu          sync.Mutex
	group       *superseedGroup // nil unless the peer is told of pieces one after another
	visitor     *superseed.Visitor
	peerReadPos int    // the piece that somebody waits for there, -1 for none
	haves       []byte // messages that tell of pieces, not written yet
	closed      bool

	wake chan struct{} // there are haves
	done chan struct{} // closed by Close
}

// newWireConn wraps a stream whose preamble has passed.
func (s *Swarm) newWireConn(c net.Conn, addr peerAddr) *wireConn {
	w := &wireConn{s: s, addr: addr, flow: newFlow(s.trusted.account(addr.peer)), peerReadPos: -1, wake: make(chan struct{}, 1), done: make(chan struct{})}
	w.throttle = requestThrottle{trusted: s.trusted, conn: w, flow: w.flow}
	w.in, w.wan = s.guard(w.newDecompressor(c), c, addr), isWAN(c)
	w.delta = w.newDeltaReader(w.in.r)
	w.in.r = w.delta
	w.in.onMessage, w.in.onData, w.in.onType = w.onMessage, w.onData, w.onReadType
	w.out.onMessage = w.onSent
	w.requests.ready = make(chan struct{}, 1)
	w.out.onType = w.onWriteType
	w.conn = conn{Conn: c, r: w.in, remote: addr}
	w.choked.Store(true)
	s.wires.add(addr, w)
	if s.trusted.isProven(addr.peer) {
		w.Trust()
	}
	go w.writeHaves()
	go w.serve()
	return w
}

// onReadType sees the type of each message, before the library does. Of a request that
// learns nothing: see serve. It reads that one is taken back, which it never heard of.
func (w *wireConn) onReadType(at []byte) {
	if at[0] == frameRequest {
		at[0] = frameCancel
	}
}

// onMessage is told of the peer's messages.
func (w *wireConn) onMessage(kind int, body []byte) {
	now := time.Now()
	w.pieces = kind == framePiece
	switch kind {
	case framePiece:
		w.s.trusted.onData(w, parseRequestKey(body).piece)
		if w.flow.onResponseStart(parseRequestKey(body), now) {
			w.inject = append(w.inject[:0], 0, 0, 0, 5, frameSuggest, body[0], body[1], body[2], body[3])
		}
	case frameChoke:
		w.choked.Store(true)
	case frameUnchoke:
		w.choked.Store(false)
	case frameExtended:
		w.onExtHandshake(body)
	case frameSuggest:
		if len(body) == 4 {
			piece := int(binary.BigEndian.Uint32(body))
			w.mu.Lock()
			w.peerReadPos = piece
			w.mu.Unlock()
			w.withVisitor(func(v *superseed.Visitor) { v.Reads(piece, now) })
		}
	case frameCancel:
		if a := parseBlockRequest(body); w.requests.cancel(a) {
			w.reject(a)
		}
	case frameReject:
		w.flow.onReject(parseRequestKey(body))
		w.s.refuses(w, w.addr.ih, parseRequestKey(body).piece)
	case frameRequest:
		if a := parseBlockRequest(body); !w.requests.add(a) {
			w.reject(a)
		}
		w.withVisitor(func(v *superseed.Visitor) { recordVisitorRequest(v, parseBlockRequest(body), now) })
	case frameHave, frameBitfield, frameHaveAll:
		if f := w.s.fetchOf(w.addr.ih); f != nil {
			recordAvailability(f, kind, body)
		}
		w.withVisitor(func(v *superseed.Visitor) { updateVisitor(v, kind, body, now) })
	}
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

// recordAvailability lets a fetch know what the peer has.
func recordAvailability(f *fetch, kind int, body []byte) {
	switch kind {
	case frameHave:
		f.onHave(int(binary.BigEndian.Uint32(body)))
	case frameHaveAll:
		f.onHaveAll()
	case frameBitfield:
		for piece := range piecesOf(body) {
			f.onHave(piece)
		}
	}
}

// piecesOf are those that a bitfield says are there.
func piecesOf(bitfield []byte) iter.Seq[int] {
	return func(yield func(int) bool) {
		for i, b := range bitfield {
			for j := range 8 {
				if b&(0x80>>j) != 0 && !yield(8*i+j) {
					return
				}
			}
		}
	}
}

func (w *wireConn) onData(_ int, n int) { w.flow.onData(int64(n), time.Now()) }

// withVisitor lets the visitor know, if the peer is one.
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

// onWriteType sees the type of each message that is written.
func (w *wireConn) onWriteType(at []byte) {
	if !w.decided && (at[0] == frameHaveAll || at[0] == frameHaveNone || at[0] == frameBitfield) {
		w.decided = true
		if at[0] == frameHaveAll {
			w.haveAll = at[:1]
		}
	}
}

// onSent sees the messages that are written.
func (w *wireConn) onSent(kind int, body []byte) {
	switch {
	case kind == frameRequest && len(body) == 12:
		w.flow.onRequest(parseRequestKey(body), int64(binary.BigEndian.Uint32(body[8:])), time.Now())
	case kind == frameCancel:
		w.flow.onCancel(parseRequestKey(body), time.Now())
	}
}

// Write sends what the library says.
func (w *wireConn) Write(b []byte) (int, error) {
	w.wmu.Lock()
	defer w.wmu.Unlock()
	if w.out.atBoundary() && onlyHaves(b) && w.decided {
		w.out.scan(b)
		w.queue(b)
		return len(b), nil
	}
	n := len(b)
	if w.out.atBoundary() { // after the handshake
		b = w.throttle.filter(b)
	}
	if len(b) == 0 {
		return n, nil
	}
	if err := w.send(b); err != nil {
		return 0, err
	}
	return n, nil
}

func (w *wireConn) peerKey() string { return w.addr.peer }

// pieceLength implements asker.
func (w *wireConn) pieceLength() int64 { return w.s.pieceLength(w.addr.ih) }

func (w *wireConn) isClosed() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.closed
}

// resume implements asker.
func (w *wireConn) resume() {
	w.wmu.Lock()
	defer w.wmu.Unlock()
	if b := w.throttle.filter(nil); len(b) > 0 {
		if err := w.send(b); err != nil {
			go func() { _ = w.Close() }() // it takes the lock again
		}
	}
}

// isStalled implements asker.
func (w *wireConn) isStalled(piece uint32, since time.Time) bool {
	return w.s.isStalled(w.flow, w.addr.ih, piece, since)
}

// send writes messages, and what else is to be said before them. The caller holds wmu.
func (w *wireConn) send(b []byte) error {
	n := len(b)
	if !w.decided {
		b = bytes.Clone(b) // what it says may be changed
	}
	switch haves := w.takeHaves(); {
	case len(haves) == 0:
	case n <= maxCoalescedWrite:
		b = append(haves, b...)
	default:
		if _, err := w.Conn.Write(haves); err != nil {
			return err
		}
	}
	w.out.scan(b[len(b)-n:])
	var shape superseed.Shape
	hide := false
	if w.haveAll != nil {
		if shape, hide = w.s.shapeOf(w.addr.ih); hide {
			w.haveAll[0] = frameHaveNone
		}
		w.haveAll = nil
	}
	if _, err := w.Conn.Write(w.delta.rewriteRequests(b)); err != nil {
		return err
	}
	if hide {
		w.joinSuperseed(shape)
	}
	return nil
}

// joinSuperseed makes the peer a visitor of the torrent's herd.
func (w *wireConn) joinSuperseed(shape superseed.Shape) {
	h, v := w.s.superseeds.join(w.addr.ih, shape, w.queueHave)
	w.mu.Lock()
	closed, reader := w.closed, w.peerReadPos
	if !closed {
		w.group, w.visitor = h, v
	}
	w.mu.Unlock()
	if reader >= 0 {
		w.withVisitor(func(v *superseed.Visitor) { v.Reads(reader, time.Now()) })
	}
	if closed {
		w.s.superseeds.leave(h, v)
		return
	}
}

// queueHave has the peer hear of a piece. The herd's lock is held.
func (w *wireConn) queueHave(piece int) {
	w.queue(binary.BigEndian.AppendUint32([]byte{0, 0, 0, 5, frameHave}, uint32(piece)))
}

// sendReadPosition tells the peer which piece is waited for here. A node that super-seeds
// understands a suggestion from its visitor so.
func (w *wireConn) sendReadPosition(piece int) {
	if w.sentReadPos.Swap(int64(piece)+1) != int64(piece)+1 {
		w.queue(binary.BigEndian.AppendUint32([]byte{0, 0, 0, 5, frameSuggest}, uint32(piece)))
	}
}

// queue has messages that tell of pieces written. They are many and short: those that
// follow others wait a moment for more, or for the next piece.
func (w *wireConn) queue(b []byte) {
	w.mu.Lock()
	w.haves = append(w.haves, b...)
	w.mu.Unlock()
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// onlyHaves says whether a portion of whole messages tells of pieces and no more.
func onlyHaves(b []byte) bool {
	if len(b) == 0 || len(b)%haveSize != 0 {
		return false
	}
	for ; len(b) > 0; b = b[haveSize:] {
		if [5]byte(b) != [5]byte{0, 0, 0, 5, frameHave} {
			return false
		}
	}
	return true
}

// writeHaves writes what the peer is to hear while the library writes nothing.
func (w *wireConn) writeHaves() {
	var last time.Time
	pause := time.NewTimer(haveDelay)
	defer pause.Stop()
	for {
		select {
		case <-w.done:
			return
		case <-w.wake:
		}
		pause.Reset(haveDelay - time.Since(last))
		select {
		case <-w.done:
			return
		case <-pause.C:
		}
		w.wmu.Lock()
		b := w.takeHaves()
		var err error
		if len(b) > 0 {
			_, err = w.Conn.Write(b)
		}
		w.wmu.Unlock()
		if err != nil {
			_ = w.Close()
			return
		}
		last = time.Now()
	}
}

// takeHaves are the messages that the peer is to hear now: none while one is half
// written. The caller holds wmu.
func (w *wireConn) takeHaves() []byte {
	if !w.out.atBoundary() {
		return nil // the library's next write comes soon
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	haves := w.haves
	w.haves = nil
	return haves
}

// Close ends the connection.
func (w *wireConn) Close() error {
	w.mu.Lock()
	again := w.closed
	w.closed = true
	h, v := w.group, w.visitor
	w.mu.Unlock()
	if !again {
		close(w.done)
		if h != nil {
			w.s.superseeds.leave(h, v)
		}
		w.s.wires.remove(w.addr, w)
		w.s.trusted.removeConn(w)
		w.reportUnresponsive(time.Now())
		w.flow.close()
	}
	return w.conn.Close()
}
