package swarm

import (
	"encoding/binary"
	"errors"
	"io"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/superseed"
)

// By itself the library answers a request by reading the block into memory, copying it
// behind its header into a buffer that grows anew for each connection, and writing that;
// in a large herd this is a third of all work. So what peers of ours ask for the library
// never hears of: the wire sends it from the file where it lies, without a copy where the
// road can do that (sendfile(2)).

const (
	// maxQueuedRequests is how many requests of one peer wait; more are rejected.
	maxQueuedRequests = 1024
	// maxUnsentBytes bounds, in bytes, what waits to be said to a peer when another request is
	// rejected: who asks on and hears nothing is hung up on. It has room for an announcement
	// of every piece there can be.
	maxUnsentBytes = 2 * haveSize * maxPieces
	// pieceHeaderSize is what stands before a block: length, type, piece and offset.
	pieceHeaderSize = 13
)

// A requestQueue is the requests of a peer that wait for their answers.
type requestQueue struct {
	mu      sync.Mutex
	waiting []blockRequest
	ready   chan struct{} // there are some
}

// An blockRequest is a request by a peer for n bytes.
type blockRequest struct {
	requestKey
	n uint32
}

func parseBlockRequest(body []byte) blockRequest {
	return blockRequest{parseRequestKey(body), binary.BigEndian.Uint32(body[8:])}
}

// add has a request answered. False: there are too many.
func (s *requestQueue) add(a blockRequest) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.waiting) >= maxQueuedRequests {
		return false
	}
	s.waiting = append(s.waiting, a)
	select {
	case s.ready <- struct{}{}:
	default:
	}
	return true
}

// cancel forgets a request. False: it is answered already, or was never made.
func (s *requestQueue) cancel(a blockRequest) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.Index(s.waiting, a)
	if i >= 0 {
		s.waiting = slices.Delete(s.waiting, i, i+1)
	}
	return i >= 0
}

func (s *requestQueue) next() (a blockRequest, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.waiting) == 0 {
		return a, false
	}
	a = s.waiting[0]
	s.waiting = slices.Delete(s.waiting, 0, 1)
	return a, true
}

// serve answers the peer's requests, in their order, until the connection ends.
func (w *wireConn) serve() {
	for {
		a, ok := w.requests.next()
		if !ok {
			select {
			case <-w.done:
				return
			case <-w.requests.ready:
			}
			continue
		}
		if err := w.handleRequest(a); err != nil {
			w.s.log.Debug("peer was not sent what it asked for", "peer", w.addr.peer, "infohash", w.addr.ih, "piece", a.piece, "err", err)
			_ = w.Close()
			return
		}
	}
}

// reject tells the peer that a request will not be answered (BEP 6).
func (w *wireConn) reject(a blockRequest) {
	b := binary.BigEndian.AppendUint32([]byte{0, 0, 0, 13, frameReject}, a.piece)
	b = binary.BigEndian.AppendUint32(b, a.begin)
	w.queue(binary.BigEndian.AppendUint32(b, a.n))
	w.mu.Lock()
	unheard := len(w.haves)
	w.mu.Unlock()
	if unheard > maxUnsentBytes {
		_ = w.conn.Close() // the library closes the rest when it reads on
	}
}

// errNotServed: the piece is not here, or not for others.
var errNotServed = errors.New("piece is not served")

// A blockSource has the bytes of a torrent.
type blockSource interface {
	// blockReader gives what n bytes of a piece that is right can be read from, and where there.
	blockReader(piece, begin, n int64) (r io.ReaderAt, off int64, err error)
	// markLost takes note that a piece cannot be read.
	markLost(piece int)
}

// blockSourceOf is who has the bytes of a torrent that is loaded; nil for nobody.
func (s *Swarm) blockSourceOf(ih Infohash) blockSource {
	if f := s.fetchOf(ih); f != nil {
		f.mu.Lock()
		defer f.mu.Unlock()
		if f.partial == nil || f.job.TakeOnly {
			return nil
		}
		return f.partial
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if e := s.open[ih]; e != nil && e.storage != nil {
		return e.storage
	}
	return nil
}

// inPiece says whether n bytes from begin on lie in a piece, and where its first one is.
func inPiece(l *metainfo.Layout, piece, begin, n int64) (off int64, ok bool) {
	if piece < 0 || piece >= int64(l.NumPieces()) || begin < 0 || n <= 0 || n > maxChunk {
		return 0, false
	}
	off, size := l.Extent(int(piece))
	return off, begin+n <= size
}

// A fileSender writes some bytes, and then a part of a file. If it cannot, it says so
// before the first one, with errors.ErrUnsupported.
type fileSender interface {
	SendFile(head []byte, f *os.File, off, n int64) error
}

// blockBuffers are buffers for messages with blocks, packed or not.
var blockBuffers = sync.Pool{New: func() any { b := make([]byte, compressBufferSize); return &b }}

// handleRequest sends the peer what it asked for, or that it will not.
func (w *wireConn) handleRequest(a blockRequest) error {
	from := w.s.blockSourceOf(w.addr.ih)
	if from == nil {
		w.reject(a)
		return nil
	}
	r, off, err := from.blockReader(int64(a.piece), int64(a.begin), int64(a.n))
	if errors.Is(err, errNotServed) {
		w.reject(a)
		return nil
	}
	if err != nil {
		w.rejectLost(from, a, err)
		return nil
	}
	head := pieceHead(a)
	err = errors.ErrUnsupported
	if f, ok := r.(*os.File); ok {
		err = w.sendFromFile(f, off, a, head)
	}
	if errors.Is(err, errors.ErrUnsupported) {
		buf := blockBuffers.Get().(*[]byte)
		b := append((*buf)[:0], head...)[:pieceHeaderSize+a.n]
		if _, err := io.ReadFull(io.NewSectionReader(r, off, int64(a.n)), b[pieceHeaderSize:]); err != nil {
			w.rejectLost(from, a, eofIsUnexpected(err))
			blockBuffers.Put(buf)
			return nil
		}
		err = w.sendBlock(from, a, buf)
	}
	if errors.Is(err, io.ErrUnexpectedEOF) {
		w.rejectLost(from, a, err) // the file is shorter than it was
	}
	if err != nil {
		return err
	}
	w.s.sent.Add(int64(a.n))
	return nil
}

// pieceHead is what stands before a block.
func pieceHead(a blockRequest) []byte {
	head := binary.BigEndian.AppendUint32(make([]byte, 0, pieceHeaderSize), pieceHeaderSize-4+a.n)
	head = append(head, framePiece)
	head = binary.BigEndian.AppendUint32(head, a.piece)
	return binary.BigEndian.AppendUint32(head, a.begin)
}

// recordSent has the herd take a block for sent right before it is: the visitor may have
// announced the piece before the write returns. What the herd tells the visitor of in
// turn goes out with the block.
func (w *wireConn) recordSent(a blockRequest) {
	w.withVisitor(func(v *superseed.Visitor) { v.Sent(int(a.piece), int64(a.n), time.Now()) })
}

// rejectLost rejects a request for what is not there any more, or never was right, and sees that
// nobody is told of that piece again.
func (w *wireConn) rejectLost(from blockSource, a blockRequest, err error) {
	w.s.log.Warn("cannot serve a piece", "infohash", w.addr.ih, "piece", a.piece, "err", err)
	from.markLost(int(a.piece))
	w.s.mu.Lock()
	e := w.s.open[w.addr.ih]
	w.s.mu.Unlock()
	if e != nil {
		e.t.Piece(int(a.piece)).UpdateCompletion()
	}
	w.reject(a)
}

// sendFromFile sends a block as it lies in a file, and what else is to be said before it.
func (w *wireConn) sendFromFile(f *os.File, off int64, a blockRequest, head []byte) error {
	out, ok := w.Conn.(fileSender)
	if !ok {
		return errors.ErrUnsupported
	}
	w.wmu.Lock()
	defer w.wmu.Unlock()
	if err := out.SendFile(nil, f, off, 0); err != nil {
		return err
	}
	w.recordSent(a)
	return out.SendFile(append(w.takeHaves(), head...), f, off, int64(a.n))
}

// writeBlock writes a block, and what else is to be said before it.
func (w *wireConn) writeBlock(b []byte) error {
	w.wmu.Lock()
	defer w.wmu.Unlock()
	if haves := w.takeHaves(); len(haves) > 0 {
		if _, err := w.Conn.Write(haves); err != nil {
			return err
		}
	}
	_, err := w.Conn.Write(b)
	return err
}
