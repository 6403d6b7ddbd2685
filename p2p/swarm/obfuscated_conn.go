package swarm

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"time"

	"github.com/anacrolix/torrent/mse"
)

// Some ordinary clients want their connections obfuscated (Message Stream Encryption, which hides
// from providers that somebody speaks BitTorrent, and authenticates nobody). That is dealt with
// here, below everything else: what a clientConn and the library see is plain.

// A obfuscatedConn connection is obfuscated on its way.
type obfuscatedConn struct {
	net.Conn
	rw io.ReadWriter
}

func (v *obfuscatedConn) Read(b []byte) (int, error)  { return v.rw.Read(b) }
func (v *obfuscatedConn) Write(b []byte) (int, error) { return v.rw.Write(b) }

// acceptObfuscated takes an obfuscated handshake, of which r has the beginning, for any of the torrents
// that are known here.
func (s *Swarm) acceptObfuscated(c net.Conn, r io.Reader) (*obfuscatedConn, error) {
	ctx, cancel := context.WithTimeout(s.ctx, handshakeTimeout)
	defer cancel()
	rw, _, err := mse.ReceiveHandshake(ctx, struct {
		io.Reader
		io.Writer
	}{r, c}, s.loadObfuscated, mse.DefaultCryptoSelector)
	return &obfuscatedConn{c, rw}, err
}

// A fallbackConn is a connection to an ordinary client that was dialled. If the client hangs up on a
// plain handshake, or answers something else, it is dialled once more and hears an obfuscated one.
type fallbackConn struct {
	dial func() (net.Conn, error)

	mu            sync.Mutex
	written       *sync.Cond // hello is longer, or closed
	c             net.Conn
	handshake     []byte // the handshake, nil when something was answered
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
	if d.handshake == nil || d.closed || len(d.handshake) == handshakeSize {
		c := d.c
		d.mu.Unlock()
		return c.Write(b)
	}
	defer d.mu.Unlock()
	d.handshake = append(d.handshake, b[:min(len(b), handshakeSize-len(d.handshake))]...)
	d.written.Broadcast()
	_, _ = d.c.Write(b) // who reads finds out that nobody listens
	return len(b), nil
}

// Read implements net.Conn.
func (d *fallbackConn) Read(b []byte) (int, error) {
	d.mu.Lock()
	c, knocks := d.c, d.handshake != nil
	d.mu.Unlock()
	n, err := c.Read(b)
	if !knocks || n == 0 && isTimeout(err) {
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

// redialObfuscated makes the connection an obfuscated one.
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
	ih := hello[len(protocolHeader)+8:][:len(Infohash{})]
	rw, _, err := mse.InitiateHandshakeContext(ctx, c, ih, hello, mse.AllSupportedCrypto)
	if err != nil {
		return err
	}
	return d.swapConn(&obfuscatedConn{c, rw})
}

// swapConn puts another connection in the place of the one that there is.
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
