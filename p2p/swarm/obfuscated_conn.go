package swarm

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"time"

	"github.com/anacrolix/torrent/mse"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Some BitTorrent clients require Message Stream Encryption (MSE), which hides the protocol from ISPs but
// authenticates nobody. This file handles MSE in the lowest layer, so clientConn and the library see plaintext.

// An obfuscatedConn is a connection that uses Message Stream Encryption.
type obfuscatedConn struct {
	net.Conn
	rw io.ReadWriter
}

func (v *obfuscatedConn) Read(b []byte) (int, error)  { return v.rw.Read(b) }
func (v *obfuscatedConn) Write(b []byte) (int, error) { return v.rw.Write(b) }

// acceptObfuscated accepts an MSE handshake for any known torrent. r supplies c's input, including bytes already
// peeked.
func (s *Swarm) acceptObfuscated(c net.Conn, r io.Reader) (*obfuscatedConn, error) {
	ctx, cancel := context.WithTimeout(s.ctx, handshakeTimeout)
	defer cancel()
	rw, _, err := mse.ReceiveHandshake(ctx, struct {
		io.Reader
		io.Writer
	}{r, c}, s.loadObfuscated, mse.DefaultCryptoSelector)
	return &obfuscatedConn{c, rw}, err
}

// A fallbackConn is an outbound connection to a standard client. If the plain handshake fails, it redials once with
// MSE obfuscation.
type fallbackConn struct {
	dial func() (net.Conn, error)

	mu            sync.Mutex
	written       *sync.Cond // signalled when handshake bytes are written, and on close
	c             net.Conn
	handshake     []byte // handshake bytes to resend on a redial; nil once the peer responds
	closed        bool
	readDeadline  time.Time
	writeDeadline time.Time
}

func newFallbackConn(c net.Conn, dial func() (net.Conn, error)) *fallbackConn {
	d := &fallbackConn{dial: dial, c: c, handshake: make([]byte, 0, handshakeSize)}
	d.written = sync.NewCond(&d.mu)
	return d
}

func (d *fallbackConn) conn() net.Conn {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.c
}

// Write implements net.Conn.
func (d *fallbackConn) Write(b []byte) (int, error) {
	d.mu.Lock()
	c := d.c
	if d.handshake == nil || d.closed || len(d.handshake) == handshakeSize {
		d.mu.Unlock()
		return c.Write(b)
	}
	d.handshake = append(d.handshake, b[:min(len(b), handshakeSize-len(d.handshake))]...)
	d.written.Broadcast()
	d.mu.Unlock()
	_, _ = c.Write(b) // Read detects a failure and redials
	return len(b), nil
}

// Read implements net.Conn.
func (d *fallbackConn) Read(b []byte) (int, error) {
	d.mu.Lock()
	c, handshaking := d.c, d.handshake != nil
	d.mu.Unlock()
	n, err := c.Read(b)
	if !handshaking || (n == 0 && isTimeout(err)) {
		return n, err
	}
	like := min(n, len(protocolHeader))
	if n > 0 && string(b[:like]) == protocolHeader[:like] {
		d.mu.Lock()
		d.handshake = nil
		d.mu.Unlock()
		return n, err
	}
	if d.redialObfuscated() != nil {
		return n, err
	}
	return d.conn().Read(b)
}

func isTimeout(err error) bool {
	var e net.Error
	return errors.As(err, &e) && e.Timeout()
}

// redialObfuscated reconnects with MSE and resends the saved handshake.
func (d *fallbackConn) redialObfuscated() error {
	d.mu.Lock()
	for len(d.handshake) < handshakeSize && !d.closed {
		d.written.Wait()
	}
	hello := d.handshake
	d.handshake = nil
	d.mu.Unlock()
	if len(hello) < handshakeSize || string(hello[:len(protocolHeader)]) != protocolHeader {
		return net.ErrClosed
	}
	c, err := d.dial()
	if err == nil {
		err = d.swapConn(c)
	}
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), handshakeTimeout)
	defer cancel()
	ih := hello[len(protocolHeader)+8:][:len(metainfo.Infohash{})]
	rw, _, err := mse.InitiateHandshakeContext(ctx, c, ih, hello, mse.AllSupportedCrypto)
	if err != nil {
		return err
	}
	return d.swapConn(&obfuscatedConn{c, rw})
}

// swapConn replaces the underlying connection and carries over the deadlines.
func (d *fallbackConn) swapConn(c net.Conn) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return errors.Join(net.ErrClosed, c.Close())
	}
	if _, same := c.(*obfuscatedConn); !same {
		_ = d.c.Close()
	}
	d.c = c
	return errors.Join(c.SetReadDeadline(d.readDeadline), c.SetWriteDeadline(d.writeDeadline))
}

// Close implements net.Conn.
func (d *fallbackConn) Close() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.closed = true
	d.written.Broadcast()
	return d.c.Close()
}

// LocalAddr implements net.Conn.
func (d *fallbackConn) LocalAddr() net.Addr { return d.conn().LocalAddr() }

// RemoteAddr implements net.Conn.
func (d *fallbackConn) RemoteAddr() net.Addr { return d.conn().RemoteAddr() }

// SetDeadline implements net.Conn.
func (d *fallbackConn) SetDeadline(t time.Time) error {
	return errors.Join(d.SetReadDeadline(t), d.SetWriteDeadline(t))
}

// SetReadDeadline implements net.Conn.
func (d *fallbackConn) SetReadDeadline(t time.Time) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.readDeadline = t
	return d.c.SetReadDeadline(t)
}

// SetWriteDeadline implements net.Conn.
func (d *fallbackConn) SetWriteDeadline(t time.Time) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.writeDeadline = t
	return d.c.SetWriteDeadline(t)
}
