package archive

import (
	"io"
	"sync/atomic"

	"github.com/dockchains/dockchain/ledger/openpgp"
)

const (
	chunkSize = 1 << 20
	chunks    = 4
)

// hashingReader hashes the bytes read through it on a separate goroutine.
type hashingReader struct {
	r       io.Reader
	free    chan *chunk
	full    chan *chunk
	done    chan struct{}
	current *chunk // the buffer from which Read is currently returning data
	at      int
	err     error
	ended   bool
}

type chunk struct {
	b    []byte
	n    int
	refs atomic.Int32 // reference count; 2 while both the reader and the hasher need this buffer
}

func newHashingReader(r io.Reader, data *openpgp.Data) *hashingReader {
	h := &hashingReader{r: r, free: make(chan *chunk, chunks), full: make(chan *chunk, chunks), done: make(chan struct{})}
	for range chunks {
		h.free <- &chunk{b: make([]byte, chunkSize)}
	}
	go func() {
		defer close(h.done)
		for c := range h.full {
			_, _ = data.Write(c.b[:c.n]) // never fails
			h.release(c)
		}
	}()
	return h
}

func (h *hashingReader) release(c *chunk) {
	if c.refs.Add(-1) == 0 {
		h.free <- c
	}
}

func (h *hashingReader) Read(p []byte) (int, error) {
	for h.current == nil {
		if h.err != nil {
			return 0, h.err
		}
		c := <-h.free
		c.n, h.err = h.r.Read(c.b)
		c.refs.Store(2)
		h.full <- c
		h.current, h.at = c, 0
		if c.n == 0 {
			h.releaseCurrent()
		}
	}
	n := copy(p, h.current.b[h.at:h.current.n])
	if h.at += n; h.at == h.current.n {
		h.releaseCurrent()
	}
	return n, nil
}

func (h *hashingReader) releaseCurrent() {
	h.release(h.current)
	h.current = nil
}

// finish waits until everything read so far is hashed. Do not call Read afterwards.
func (h *hashingReader) finish() {
	if !h.ended {
		h.ended = true
		close(h.full)
	}
	<-h.done
}
