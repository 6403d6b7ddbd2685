package listeners

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/tlsbatch"
)

const (
	// tlsHandshakeRecord is the first byte of every TLS connection (RFC 8446, section 5.1). No HTTP method begins
	// with it.
	tlsHandshakeRecord = 0x16
	// handshakeTimeout limits the wait for a connection's first byte and its TLS handshake.
	handshakeTimeout = 10 * time.Second
)

// OptionalTLS returns a listener that accepts both plain and TLS connections from l. An HTTP server sets
// Request.TLS for the latter. Closing the listener closes l.
func OptionalTLS(l net.Listener, cert tls.Certificate) net.Listener {
	ctx, cancel := context.WithCancel(context.Background())
	return &optionalTLS{
		Listener: l,
		config: &tls.Config{
			MinVersion:                  tls.VersionTLS12,
			Certificates:                []tls.Certificate{cert},
			NextProtos:                  []string{"http/1.1"}, // HTTP/2 costs more CPU, and has no status lines
			DynamicRecordSizingDisabled: true,                 // small records only help on lossy links
		},
		ctx:      ctx,
		cancel:   cancel,
		accepted: make(chan acceptResult),
	}
}

type optionalTLS struct {
	net.Listener
	config   *tls.Config
	ctx      context.Context // ends when the listener is closed
	cancel   context.CancelFunc
	start    sync.Once
	accepted chan acceptResult
}

type acceptResult struct {
	conn net.Conn
	err  error
}

// Accept returns the next connection that has sent its first byte.
func (l *optionalTLS) Accept() (net.Conn, error) {
	l.start.Do(func() { go l.acceptAll() })
	select {
	case r := <-l.accepted:
		return r.conn, r.err
	case <-l.ctx.Done():
		return nil, net.ErrClosed
	}
}

// Close closes the listener, and the connections that Accept has not returned.
func (l *optionalTLS) Close() error {
	l.cancel()
	return l.Listener.Close()
}

func (l *optionalTLS) acceptAll() {
	for l.ctx.Err() == nil {
		raw, err := l.Listener.Accept()
		if err != nil {
			l.deliver(acceptResult{err: err}) // the caller of Accept decides whether and when to retry
			continue
		}
		go func() { // a silent client must not delay the others
			if c, err := l.detect(raw); err != nil || !l.deliver(acceptResult{conn: c}) {
				_ = raw.Close()
			}
		}()
	}
}

// deliver passes r to Accept. It returns false if the listener is closed first.
func (l *optionalTLS) deliver(r acceptResult) bool {
	select {
	case l.accepted <- r:
		return true
	case <-l.ctx.Done():
		return false
	}
}

// detect waits for the first byte of raw, and returns a connection that speaks the client's protocol.
func (l *optionalTLS) detect(raw net.Conn) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(l.ctx, handshakeTimeout)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { _ = raw.Close() })
	defer stop()
	c := &peekedConn{Conn: raw, unread: make([]byte, 1)}
	if _, err := io.ReadFull(raw, c.unread); err != nil {
		return nil, err
	}
	if c.unread[0] != tlsHandshakeRecord {
		return c, nil
	}
	records := tlsbatch.New(c)
	secure := tls.Server(records, l.config)
	return batchingConn{secure, records}, secure.Handshake() // net/http does that only for a *tls.Conn
}

// batchingConn is a TLS connection that sends the records of one write together.
type batchingConn struct {
	*tls.Conn
	records *tlsbatch.Conn
}

func (c batchingConn) Write(b []byte) (int, error) { return c.records.Batch(c.Conn, b) }

// NetConn returns the connection that c wraps.
func (c batchingConn) NetConn() net.Conn { return c.records.Conn }

func (c batchingConn) Close() error { return c.records.CloseTLS(c.Conn) }

var copyBuffers = sync.Pool{New: func() any { return new([2 * tlsbatch.Size]byte) }}

// ReadFrom lets an HTTP server send files in whole batches. Its own buffer is too small for that.
func (c batchingConn) ReadFrom(r io.Reader) (int64, error) {
	buf := copyBuffers.Get().(*[2 * tlsbatch.Size]byte)
	defer copyBuffers.Put(buf)
	return io.CopyBuffer(struct{ io.Writer }{c}, r, buf[:]) // hides ReadFrom, which would recurse
}

// peekedConn is a connection whose first bytes were read in advance.
type peekedConn struct {
	net.Conn
	unread []byte
}

func (c *peekedConn) Read(b []byte) (int, error) {
	if len(c.unread) == 0 {
		return c.Conn.Read(b)
	}
	n := copy(b, c.unread)
	c.unread = c.unread[n:]
	return n, nil
}

// NetConn returns the connection that c wraps.
func (c *peekedConn) NetConn() net.Conn { return c.Conn }

// ReadFrom lets an HTTP server use sendfile.
func (c *peekedConn) ReadFrom(r io.Reader) (int64, error) { return io.Copy(c.Conn, r) }
