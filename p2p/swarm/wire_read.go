package swarm

import "time"

// The library's buffered reader skips its buffer only for large reads when the buffer is empty. So Read returns a
// piece message's header separately from its data, which saves a copy.

// Read returns the peer's data, with injected messages at message boundaries.
func (w *wireConn) Read(b []byte) (int, error) {
	n, err := w.read(b)
	w.copyIncomplete(b[:n])
	if err != nil && !w.corrupt.Load() {
		w.saveFragments()
	}
	if err != nil && !w.isClosed() {
		w.s.reportNodeError(w.addr, err)
	}
	return n, err
}

func (w *wireConn) read(b []byte) (int, error) {
	switch between := w.in.atBoundary(); {
	case w.in.kind == framePiece && w.in.skip > 0 && int(w.in.skip) <= len(b):
		return w.readPiece(b[:w.in.skip])
	case len(w.inject) > 0 && between:
		n := copy(b, w.inject)
		w.inject = w.inject[n:]
		return n, nil
	case len(w.inject) > 0:
		b = b[:min(len(b), w.in.left())] // stop at the next message boundary
	case between && w.pieces:
		b = b[:min(len(b), pieceHeaderSize)]
	}
	return w.in.Read(b)
}

// readPiece fills b with block data. It returns early after watchdogInterval, because the torrent library sets a
// deadline per read.
func (w *wireConn) readPiece(b []byte) (n int, err error) {
	for began := time.Now(); n < len(b) && err == nil && (n == 0 || time.Since(began) < watchdogInterval); {
		var more int
		more, err = w.in.Read(b[n:])
		n += more
	}
	return n, err
}
