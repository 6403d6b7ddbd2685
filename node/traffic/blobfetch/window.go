package blobfetch

import (
	"context"
	"sync"
)

// WithheldTail is how many bytes at the end of a blob stay unreadable until its digest has matched. A client that
// reads from the start therefore never receives a complete but wrong blob.
const WithheldTail = 64 << 10

// MinWindow is the least size of a Window that does not hold its whole range.
const MinWindow = 4 * bufferSize

// A Window is a [Store] in memory for one reader. If it is smaller than the download, all sources must be trusted.
type Window struct {
	ring    []byte // byte n of the blob is at n modulo its length
	holdsAt int64  // where the withheld tail begins
	slides  bool
	wake    chan struct{}
	changed chan struct{}

	mu       sync.Mutex
	progress Progress
	reader   Range // from the start of the last read, which may be repeated
	seen     Set
	done     bool
	err      error
}

// NewWindow returns a Window for job's range and window size. Its reader wants the range reader.
func NewWindow(job Job, reader Range) *Window {
	w := &Window{
		ring:    make([]byte, min(job.Window, job.Range.Len())),
		holdsAt: job.Size,
		slides:  job.Window < job.Range.Len(),
		wake:    make(chan struct{}, 1),
		changed: make(chan struct{}, 1),
		reader:  reader,
	}
	if reader.Len() == job.Size {
		w.holdsAt -= WithheldTail
	}
	return w
}

// ReadAt implements [Store].
func (w *Window) ReadAt(b []byte, off int64) (int, error) {
	n := copy(b, w.ring[off%int64(len(w.ring)):])
	return n + copy(b[n:], w.ring), nil
}

// Write implements [Store].
func (w *Window) Write(b []byte, off int64, now Progress) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	copy(w.ring, b[copy(w.ring[off%int64(len(w.ring)):], b):])
	w.progress = now
	signal(w.changed)
	return nil
}

// Discard implements [Store]. It fails if the reader has seen any of the discarded bytes.
func (w *Window) Discard(keep Set) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.progress = (Progress{}); w.slides || len(keep.Missing(w.seen...)) > 0 {
		return ErrMismatch
	}
	w.progress = Progress{Have: keep, Trusted: keep}
	return nil
}

// Demand implements [Store].
func (w *Window) Demand() Demand {
	w.mu.Lock()
	defer w.mu.Unlock()
	return Demand{Readers: []Range{w.reader}}
}

// Wake implements [Store].
func (w *Window) Wake() <-chan struct{} { return w.wake }

// WakeDownload makes the download ask for the demand again. It is for a Store that wraps w.
func (w *Window) WakeDownload() { signal(w.wake) }

// Finish records the result of [Run].
func (w *Window) Finish(err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.done, w.err = true, err
	signal(w.changed)
}

// Untrusted returns the number of bytes that wait for the digest to match.
func (w *Window) Untrusted() int64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.progress.Have.Len() - w.progress.Trusted.Len()
}

// Continues reports whether a read at off repeats or continues the last one.
func (w *Window) Continues(off int64) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.reader.Contains(off) && off <= w.seen.End(w.reader.From)
}

// Read waits until the byte at off is readable, and reads from there. off must satisfy [Window.Continues].
func (w *Window) Read(ctx context.Context, b []byte, off int64) (int, error) {
	for {
		if n, ok, err := w.tryRead(b, off); ok {
			return n, err
		}
		select {
		case <-w.changed:
		case <-ctx.Done():
			return 0, context.Cause(ctx)
		}
	}
}

func (w *Window) tryRead(b []byte, off int64) (n int, ok bool, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.slides && off/bufferSize != w.reader.From/bufferSize {
		signal(w.wake)
	}
	w.reader.From = off
	readable := w.reader.head(int64(len(b)) + 1)
	if !w.done || w.err != nil {
		readable.To = min(readable.To, w.progress.Trusted.End(off), w.holdsAt)
	}
	if readable.Len() == 0 {
		return 0, w.done, w.err
	}
	readable = readable.head(int64(len(b)))
	w.seen = w.seen.With(readable)
	n, err = w.ReadAt(b[:readable.Len()], off)
	return n, true, err
}
