package swarm

import (
	"io"
	"os"
	"sync"
)

const (
	// writeSize is how much of a file is written at once. For longer stretches Linux takes
	// large folios into the page cache, out of blocks of memory that a virtual machine may
	// have given back to its host: getting those again measured up to ten times as long as
	// the copying.
	writeSize = 64 << 10
	// maxQueuedWrites is how many blocks wait to be written; who has another one waits too.
	maxQueuedWrites = 4
)

// A writeBehind writes blocks to a file while the next ones are read from the network.
type writeBehind struct {
	f       *os.File
	onError func(error)    // hears of the first block that cannot be written
	onPiece func(*hashJob) // takes pieces that are written
	blocks  chan writeOp
	ending  chan struct{}
	ended   chan struct{}
	once    sync.Once

	mu  sync.Mutex
	err error // the first
}

// A writeOp is to be written, or, with no bytes, the question whether all before it are.
type writeOp struct {
	buf     *[]byte // of blockBuffers, or of pieceBuffers where it is a piece
	n       int
	off     int64
	piece   *hashJob // that the block is; nil: a part of one
	written chan struct{}
}

func newWriteBehind(f *os.File, failed func(error)) *writeBehind {
	w := &writeBehind{f: f, onError: failed, blocks: make(chan writeOp, maxQueuedWrites), ending: make(chan struct{}), ended: make(chan struct{})}
	go w.run()
	return w
}

// WriteAt implements io.WriterAt. b may be changed as soon as it returns; sync says when
// it is in the file. An error is that of an earlier block.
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

// writePiece writes a piece that came whole, which goes on to be hashed.
func (w *writeBehind) writePiece(a *hashJob, off int64) error {
	err := w.put(writeOp{buf: a.buf, n: len(a.Data), off: off, piece: a})
	if err != nil {
		pieceBuffers.Put(a.buf)
	}
	return err
}

// sync waits until all is in the file that was written before, and says what went wrong.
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

// writeAt writes in short stretches: see writeSize.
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

// Close writes what waits, and closes the file.
func (w *writeBehind) Close() error {
	w.once.Do(func() { close(w.ending) })
	<-w.ended
	return w.f.Close()
}
