package swarm

import "time"

// The library reads into a buffer, and copies out of it what it wants, but for long reads when
// the buffer is empty. So the head of a piece comes alone, and then all of the piece: that is
// copied once less.

// Read gives the library what came, and between two messages what is put in.
func (w *wireConn) Read(b []byte) (int, error) {
	switch between := w.in.atBoundary(); {
	case w.in.kind == framePiece && w.in.skip > 0 && int(w.in.skip) <= len(b):
		return w.readPiece(b[:w.in.skip])
	case len(w.inject) > 0 && between:
		n := copy(b, w.inject)
		w.inject = w.inject[n:]
		return n, nil
	case len(w.inject) > 0:
		b = b[:min(len(b), w.in.left())] // so that the end of the message is the end of the portion
	case between && w.pieces:
		b = b[:min(len(b), pieceHeaderSize)]
	}
	return w.in.Read(b)
}

// readPiece reads the rest of a piece, or what comes of it soon: the library sets a deadline for
// each read.
func (w *wireConn) readPiece(b []byte) (n int, err error) {
	for began := time.Now(); n < len(b) && err == nil && (n == 0 || time.Since(began) < watchdogInterval); {
		var more int
		more, err = w.in.Read(b[n:])
		n += more
	}
	return n, err
}
