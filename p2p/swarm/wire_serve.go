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

// The library serves a block by reading it into memory and copying it into a per-connection buffer, which takes a
// third of all CPU time in a large swarm. So wireConn serves dockchain peers itself, straight from the file, with
// sendfile(2) where possible.

const (
	// maxQueuedRequests is how many requests of one peer wait; more are rejected.
	maxQueuedRequests = 1024
	// maxUnsentBytes limits the queued short messages, so that a peer that keeps requesting without reading is
	// disconnected. It fits a "have" for every possible piece.
	maxUnsentBytes = 2 * haveSize * maxPieces
	// pieceHeaderSize is the size of a piece message's header: length, type, index and offset.
	pieceHeaderSize = 13
)

// A requestQueue holds a peer's unanswered requests.
type requestQueue struct {
	mu      sync.Mutex
	waiting []blockRequest
	ready   chan struct{} // signals a new request
}

// A blockRequest is a request for n bytes of a piece.
type blockRequest struct {
	requestKey
	n uint32
}

func parseBlockRequest(body []byte) blockRequest {
	return blockRequest{parseRequestKey(body), binary.BigEndian.Uint32(body[8:])}
}

// add queues a request. It returns false if the queue is full.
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

// cancel removes a request and reports whether it was queued.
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
			w.s.log.Debug("cannot send a requested block", "peer", w.addr.peer, "infohash", w.addr.ih, "piece", a.piece, "err", err)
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
		_ = w.conn.Close() // the library cleans up on its next read
	}
}

// errNotServed means that the requested block is invalid, missing or not shared.
var errNotServed = errors.New("piece is not served")

// A blockSource supplies the blocks of a torrent for upload.
type blockSource interface {
	// blockReader returns a reader and offset for the n bytes at begin in a verified piece.
	blockReader(piece, begin, n int64) (r io.ReaderAt, off int64, err error)
	// markLost takes note that a piece cannot be read.
	markLost(piece int)
}

// blockSourceOf returns the storage to serve a torrent from, or nil if the torrent is not served.
func (s *Swarm) blockSourceOf(ih metainfo.Infohash) blockSource {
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

// inPiece reports whether n bytes at begin form a valid block of the piece, and returns the piece's offset in the
// torrent.
func inPiece(l *metainfo.Layout, piece, begin, n int64) (off int64, ok bool) {
	if piece < 0 || piece >= int64(l.NumPieces()) || begin < 0 || n <= 0 || n > maxChunk {
		return 0, false
	}
	off, size := l.Extent(int(piece))
	return off, begin+n <= size
}

// A fileSender writes a header followed by a file range without copying. If it cannot, it writes nothing and returns
// errors.ErrUnsupported.
type fileSender interface {
	SendFile(head []byte, f *os.File, off, n int64) error
}

// blockBuffers pools buffers for plain and compressed piece messages.
var blockBuffers = sync.Pool{New: func() any { b := make([]byte, compressBufferSize); return &b }}

// handleRequest sends the requested block or a reject message.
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
		w.rejectLost(from, a, err) // the file was truncated
	}
	if err != nil {
		return err
	}
	w.s.sent.Add(int64(a.n))
	if w.s.cfg.Uploading != nil && time.Since(w.uploadReported) >= time.Second {
		w.uploadReported = time.Now()
		w.s.cfg.Uploading(w.addr.peer, w.addr.ih)
	}
	return nil
}

// pieceHead returns the header of the piece message that answers a.
func pieceHead(a blockRequest) []byte {
	head := binary.BigEndian.AppendUint32(make([]byte, 0, pieceHeaderSize), pieceHeaderSize-4+a.n)
	head = append(head, framePiece)
	head = binary.BigEndian.AppendUint32(head, a.piece)
	return binary.BigEndian.AppendUint32(head, a.begin)
}

// recordSent tells the super-seeding scheduler that block a is being sent to the peer. It is called before the write,
// because the peer may announce the piece before the write returns. New "have" messages then also go out with the
// block.
func (w *wireConn) recordSent(a blockRequest) {
	w.withVisitor(func(v *superseed.Visitor) { v.Sent(int(a.piece), int64(a.n), time.Now()) })
}

// rejectLost rejects a request for an unreadable or corrupt piece and stops advertising the piece.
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

// sendFromFile sends the queued short messages and then a block with sendfile.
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

// writeBlock writes the queued short messages and then the block message b.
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
