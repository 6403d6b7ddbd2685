package p2p

import (
	"context"
	"crypto/tls"
	"net"
	"sync"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/core/sec"
	"github.com/libp2p/go-libp2p/p2p/net/upgrader"
)

// A batchingTLS is a TLS transport that reads and writes several records per system call. The default of one call and
// one wake-up per 16 KiB record makes up a quarter of a transfer's cost.
type batchingTLS struct{ *tlsTransport }

func newBatchingTLS(id protocol.ID, key crypto.PrivKey, muxers []upgrader.StreamMuxer) (*batchingTLS, error) {
	t, err := newTLS(id, key, muxers)
	return &batchingTLS{t}, err
}

// SecureInbound implements sec.SecureTransport.
func (t *batchingTLS) SecureInbound(ctx context.Context, insecure net.Conn, p peer.ID) (sec.SecureConn, error) {
	raw := &recordConn{Conn: insecure}
	c, err := t.secure(ctx, raw, p, tls.Server)
	return raw.wrapTLS(c), err
}

// SecureOutbound implements sec.SecureTransport.
func (t *batchingTLS) SecureOutbound(ctx context.Context, insecure net.Conn, p peer.ID) (sec.SecureConn, error) {
	raw := &recordConn{Conn: insecure}
	c, err := t.secure(ctx, raw, p, tls.Client)
	return raw.wrapTLS(c), err
}

// recordBufferSize is the size of the TLS record buffers. It fits the largest yamux frame.
const recordBufferSize = 72 << 10

var recordBuffers = sync.Pool{New: func() any { return new([recordBufferSize]byte) }}

// A recordConn buffers TLS records below the TLS layer. It holds no buffer while idle.
type recordConn struct {
	net.Conn

	// mu guards out and n.
	mu  sync.Mutex
	out *[recordBufferSize]byte // TLS records collected for one write; nil while not batching
	n   int

	// Read state. It needs no lock, because TLS serializes reads.
	in         *[recordBufferSize]byte
	begin, end int
	more       bool // the last read filled the caller's buffer, so expect more
}

// Write buffers b while TLS records are being collected for a single write. At other times it writes b directly.
func (c *recordConn) Write(b []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.out == nil {
		return c.Conn.Write(b)
	}
	if len(b) > recordBufferSize-c.n {
		if err := c.flush(); err != nil {
			return 0, err
		}
	}
	if len(b) > recordBufferSize {
		return c.Conn.Write(b)
	}
	c.n += copy(c.out[c.n:], b)
	return len(b), nil
}

func (c *recordConn) cork() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.out == nil {
		c.out = recordBuffers.Get().(*[recordBufferSize]byte)
	}
}

// uncork flushes the write buffer and stops buffering.
func (c *recordConn) uncork() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.out == nil {
		return nil
	}
	err := c.flush()
	recordBuffers.Put(c.out)
	c.out = nil
	return err
}

// flush writes the buffered records. The caller holds mu.
func (c *recordConn) flush() error {
	if c.n == 0 {
		return nil
	}
	_, err := c.Conn.Write(c.out[:c.n])
	c.n = 0
	return err
}

// Read reads ahead into a buffer while data arrives quickly, and reads directly otherwise.
func (c *recordConn) Read(b []byte) (int, error) {
	if c.begin == c.end {
		if !c.more || len(b) >= recordBufferSize {
			c.dropInput()
			n, err := c.Conn.Read(b)
			c.more = n == len(b)
			return n, err
		}
		if c.in == nil {
			c.in = recordBuffers.Get().(*[recordBufferSize]byte)
		}
		n, err := c.Conn.Read(c.in[:])
		c.begin, c.end = 0, n
		c.more = n > len(b)
		if n == 0 {
			c.dropInput()
			return 0, err
		}
		n = copy(b, c.in[:n])
		c.begin = n
		return n, nil // the next read repeats a permanent error
	}
	n := copy(b, c.in[c.begin:c.end])
	c.begin += n
	return n, nil
}

func (c *recordConn) dropInput() {
	if c.in != nil {
		recordBuffers.Put(c.in)
		c.in = nil
	}
}

// wrapTLS wraps s, the TLS connection on top of c, so that its writes are batched.
func (c *recordConn) wrapTLS(s sec.SecureConn) sec.SecureConn {
	if s == nil {
		return nil
	}
	return &batchingConn{s, c}
}

// A batchingConn is a TLS connection that sends all records of one Write together.
type batchingConn struct {
	sec.SecureConn
	raw *recordConn
}

// maxRecordPayload is the write size that always fits into one TLS record and so needs no batching.
const maxRecordPayload = 1 << 10

func (c *batchingConn) Write(b []byte) (int, error) {
	if len(b) <= maxRecordPayload {
		return c.SecureConn.Write(b)
	}
	c.raw.cork()
	n, err := c.SecureConn.Write(b)
	if rerr := c.raw.uncork(); err == nil && rerr != nil {
		return 0, rerr
	}
	return n, err
}
