package swarm

import (
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// A clientConn is a connection to an ordinary client as the library sees it. When the
// client turns out to have everything, the library reads that it has nothing, and
// then of one piece after another as package superseed says: so nodes of ours that
// ask it at the same time ask for different pieces. A client that is new is asked for one
// piece: see peerTrust. Obfuscated connections (MSE) are plain here: see veiled.
type clientConn struct {
	conn
	s    *Swarm
	key  string // as the library names the other end
	scan frameScanner
	flow *flow

	// wmu is held while something is written. It guards what follows.
	wmu      sync.Mutex
	out      frameScanner
	throttle requestThrottle

	ih atomic.Pointer[Infohash] // nil before the handshake

	mu            sync.Mutex
	opaque        bool
	haves         []byte         // for the library to read, between two messages
	deadline      time.Time      // for reading, as the library set it
	coDownloaders *coDownloaders // nil unless something is hidden
	closed        bool
}

// newInlet wraps a connection whose handshake comes next.
func (s *Swarm) newClientConn(c net.Conn, r io.Reader, remote net.Addr, key string) *clientConn {
	in := &clientConn{conn: conn{Conn: c, r: r, remote: remote}, s: s, key: key, flow: newFlow(s.trusted.account(key))}
	in.scan.onHandshake = scanPlainHandshake(func(Infohash) {})
	in.out.onHandshake = scanPlainHandshake(func(ih Infohash) { in.ih.Store(&ih) })
	in.throttle = requestThrottle{trusted: s.trusted, conn: in, flow: in.flow}
	in.scan.onMessage, in.scan.onData, in.out.onMessage = in.onMessage, in.received, in.onSent
	s.clientConns.add(key, in)
	return in
}

// scanPlainHandshake reads a handshake as its bytes pass, and tells the torrent that it names.
// False: it is none.
func scanPlainHandshake(names func(Infohash)) func(b []byte) bool {
	var hello []byte
	return func(b []byte) bool {
		hello = append(hello, b...)
		n := min(len(hello), len(protocolHeader))
		if string(hello[:n]) != protocolHeader[:n] {
			return false
		}
		if len(hello) == handshakeSize {
			names(Infohash(hello[len(protocolHeader)+8:]))
		}
		return true
	}
}

func (in *clientConn) peerKey() string { return in.key }

// pieceLength implements asker.
func (in *clientConn) pieceLength() int64 { return in.s.pieceLength(in.infohash()) }

// infohash is zero before the handshake.
func (in *clientConn) infohash() Infohash {
	if ih := in.ih.Load(); ih != nil {
		return *ih
	}
	return Infohash{}
}

func (in *clientConn) isClosed() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.closed
}

// Write sends what the library says.
func (in *clientConn) Write(b []byte) (int, error) {
	in.wmu.Lock()
	defer in.wmu.Unlock()
	n := len(b)
	if in.out.atBoundary() {
		b = in.throttle.filter(b)
	}
	in.out.scan(b)
	if _, err := in.conn.Write(b); err != nil {
		return 0, err
	}
	return n, nil
}

// resume implements asker.
func (in *clientConn) resume() {
	if _, err := in.Write(nil); err != nil {
		_ = in.Close()
	}
}

// isStalled implements asker.
func (in *clientConn) isStalled(piece uint32, since time.Time) bool {
	return in.s.isStalled(in.flow, in.infohash(), piece, since)
}

// onSent sees what is asked of the client.
func (in *clientConn) onSent(kind int, body []byte) {
	switch {
	case kind == frameRequest && len(body) == 12:
		in.flow.onRequest(parseRequestKey(body), int64(binary.BigEndian.Uint32(body[8:])), time.Now())
	case kind == frameCancel:
		in.flow.drop(parseRequestKey(body))
	}
}

// onMessage sees what the client answers.
func (in *clientConn) onMessage(kind int, body []byte) {
	switch kind {
	case framePiece:
		in.s.trusted.onData(in, parseRequestKey(body).piece)
		in.flow.onResponseStart(parseRequestKey(body), time.Now())
	case frameReject:
		in.flow.drop(parseRequestKey(body))
		in.s.refuses(in, in.infohash(), parseRequestKey(body).piece)
	case frameChoke: // it may forget what it was asked for
		in.flow.dropAll()
	}
}

// Read gives the library what came, and between two messages what is put in.
func (in *clientConn) Read(b []byte) (int, error) {
	for {
		part := b
		in.mu.Lock()
		if len(in.haves) > 0 {
			if in.scan.atBoundary() {
				n := copy(b, in.haves)
				in.haves = in.haves[n:]
				in.mu.Unlock()
				return n, nil
			}
			part = b[:min(len(b), in.scan.left())] // so that the end of the message is the end of the portion
		}
		opaque := in.opaque
		in.mu.Unlock()
		n, err := in.r.Read(part)
		if !opaque && !in.scan.scan(part[:n]) {
			in.mu.Lock()
			in.opaque = true
			in.mu.Unlock()
		}
		if n == 0 && errors.Is(err, os.ErrDeadlineExceeded) && in.resumeRead() {
			continue
		}
		return n, err
	}
}

// resumeRead says whether it was queue that woke the reader, and lets it wait again.
func (in *clientConn) resumeRead() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	if !in.deadline.IsZero() && !time.Now().Before(in.deadline) {
		return false
	}
	_ = in.conn.SetReadDeadline(in.deadline)
	return true
}

// SetReadDeadline implements net.Conn.
func (in *clientConn) SetReadDeadline(t time.Time) error {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.deadline = t
	return in.conn.SetReadDeadline(t)
}

// SetDeadline implements net.Conn.
func (in *clientConn) SetDeadline(t time.Time) error {
	_ = in.SetReadDeadline(t)
	return in.SetWriteDeadline(t)
}

// injectHave has the library read that the client has a piece, at once, also when nothing
// comes from it.
func (in *clientConn) injectHave(piece int) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.haves = append(in.haves, 0, 0, 0, 5, frameHave)
	in.haves = binary.BigEndian.AppendUint32(in.haves, uint32(piece))
	_ = in.conn.SetReadDeadline(time.Unix(1, 0))
}

// hide takes the client for a source of a fetch. False: it is none, or what it says
// cannot be read on the way.
func (in *clientConn) hide(c *coDownloaders) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.opaque || in.closed || in.coDownloaders != nil {
		return false
	}
	in.coDownloaders = c
	return true
}

func (in *clientConn) received(piece, n int) {
	in.flow.onData(int64(n), time.Now())
	in.mu.Lock()
	c := in.coDownloaders
	in.mu.Unlock()
	if c != nil {
		c.received(in, piece, int64(n))
	}
}

// Close ends the connection.
func (in *clientConn) Close() error {
	in.mu.Lock()
	again, c := in.closed, in.coDownloaders
	in.closed = true
	in.mu.Unlock()
	if !again {
		in.s.clientConns.remove(in.key, in)
		in.s.trusted.removeConn(in)
		in.flow.close()
		if c != nil {
			c.closed(in)
		}
	}
	return in.conn.Close()
}
