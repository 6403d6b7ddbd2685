package blobs

import (
	"context"
	"io"

	"github.com/opencontainers/go-digest"
)

// putWriter reserves space before each write of Put and Ingest, and fails if there is none.
type putWriter struct {
	ctx  context.Context
	s    *Store
	why  purpose
	blob digest.Digest // if known, the space that is reserved for it is used first
	w    io.Writer
	n    int64

	from  *reservation
	drawn int64 // the part of n that it has supplied
}

func (w *putWriter) Write(b []byte) (int, error) {
	n := int64(len(b))
	if isReserved := w.draw(n); !isReserved {
		if err := w.s.withReclaim(w.ctx, w.why, func() error { return w.s.acquireSpace(n, w.n+n) }); err != nil {
			return 0, err
		}
	}
	w.n += n
	return w.w.Write(b)
}

// draw takes n bytes from the blob's reservation, and reports whether it had them.
func (w *putWriter) draw(n int64) bool {
	w.s.mu.Lock()
	defer w.s.mu.Unlock()
	r := w.s.reserved[w.blob]
	if r == nil || r.size < n || (w.from != nil && w.from != r) {
		return false
	}
	r.size -= n
	w.s.putting += n
	w.from, w.drawn = r, w.drawn+n
	return true
}

// release frees w's space, once the file is committed or discarded. A reservation gets back what was discarded.
func (w *putWriter) release() {
	w.s.mu.Lock()
	defer w.s.mu.Unlock()
	w.s.putting -= w.n
	if w.from == nil {
		return
	}
	if _, isStored := sizeOf(w.s.Path(w.blob)); !isStored {
		w.from.size += w.drawn
	}
}
