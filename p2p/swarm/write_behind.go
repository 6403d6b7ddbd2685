package swarm

import (
	"io"
	"os"
	"sync"
)

const (
	// writeSize is the largest single file write. For larger writes Linux allocates large folios, from memory that a
	// VM may have returned to its host. Faulting that back in measured up to ten times the cost of the copy.
	writeSize = 64 << 10
	// maxQueuedWrites is the number of queued blocks at which writers block.
	maxQueuedWrites = 4
)

// A writeBehind writes blocks to a file while the next ones are read from the network.
type writeBehind struct {
	f       *os.File
	onError func(error)    // called with the first write error
	onPiece func(*hashJob) // called with each complete piece after it is written
	blocks  chan writeOp
	ending  chan struct{}
	ended   chan struct{}
	once    sync.Once

	mu  sync.Mutex
	err error // the first write error
}

// A writeOp is a queued write or, if written is set, a barrier for sync.
type writeOp struct {
	buf     *[]byte // pooled buffer; from pieceBuffers if piece is set, else blockBuffers
	n       int
	off     int64
	piece   *hashJob // the hash job if the block is a complete piece, else nil
	written chan struct{}
}

func newWriteBehind(f *os.File, failed func(error)) *writeBehind {
	w := &writeBehind{f: f, onError: failed, blocks: make(chan writeOp, maxQueuedWrites), ending: make(chan struct{}), ended: make(chan struct{})}
	go w.run()
	return w
}

// WriteAt implements io.WriterAt. It copies b and queues the write; call sync to wait for it. An error comes from an
// earlier write.
func (w *writeBehind) WriteAt(b []byte, off int64) (int, error) {
	done := 0
	for done < len(b) {
		buf := blockBuffers.Get().(*[]byte)
		n := copy(*buf, b[done:])
		if err := w.put(writeOp{buf: buf, n: n, off: off + int64(done)}); err != nil {
			blockBuffers.Put(buf)
			return done, err
		}
		done += n
	}
	return done, nil
}

// writePiece queues the write of a complete piece, which then goes to onPiece for hashing.
func (w *writeBehind) writePiece(a *hashJob, off int64) error {
	err := w.put(writeOp{buf: a.buf, n: len(a.Data), off: off, piece: a})
	if err != nil {
		pieceBuffers.Put(a.buf)
	}
	return err
}

// sync waits for all queued writes and returns the first error. It does not fsync.
func (w *writeBehind) sync() error {
	written := make(chan struct{})
	if err := w.put(writeOp{written: written}); err != nil {
		return err
	}
	select {
	case <-written:
		return w.failure()
	case <-w.ended:
		return os.ErrClosed
	}
}

func (w *writeBehind) put(b writeOp) error {
	if err := w.failure(); err != nil {
		return err
	}
	select {
	case <-w.ending:
		return os.ErrClosed
	default:
	}
	select {
	case w.blocks <- b:
		return nil
	case <-w.ending:
		return os.ErrClosed
	}
}

func (w *writeBehind) failure() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.err
}

func (w *writeBehind) run() {
	defer close(w.ended)
	for {
		select {
		case b := <-w.blocks:
			w.do(b)
		case <-w.ending:
			for {
				select {
				case b := <-w.blocks:
					w.do(b)
				default:
					return
				}
			}
		}
	}
}

func (w *writeBehind) do(b writeOp) {
	if b.written != nil {
		close(b.written)
		return
	}
	err := w.failure()
	if err == nil {
		if err = writeAt(w.f, (*b.buf)[:b.n], b.off); err != nil {
			w.mu.Lock()
			w.err = err
			w.mu.Unlock()
			w.onError(err)
		}
	}
	switch {
	case b.piece == nil:
		blockBuffers.Put(b.buf)
	case err != nil:
		b.piece.Err = err
		b.piece.end()
	default:
		w.onPiece(b.piece)
	}
}

// writeAt writes b in chunks of writeSize.
func writeAt(f io.WriterAt, b []byte, off int64) error {
	for len(b) > 0 {
		n, err := f.WriteAt(b[:min(len(b), writeSize)], off)
		if err != nil {
			return err
		}
		b, off = b[n:], off+int64(n)
	}
	return nil
}

// Close finishes the queued writes and closes the file.
func (w *writeBehind) Close() error {
	w.once.Do(func() { close(w.ending) })
	<-w.ended
	return w.f.Close()
}
