// Package tlsbatch reads and writes several TLS records per system call. The default of one call and one wake-up per
// 16 KiB record makes up a quarter of a transfer's cost.
package tlsbatch

import (
	"io"
	"net"
	"sync"
	"sync/atomic"

	"github.com/dockchains/dockchain/internal/iolock"
)

const (
	// Size is how much data fits into one system call. It equals the largest yamux frame.
	Size = 64 << 10
	// recordBufferSize leaves space for the records' headers and authentication tags.
	recordBufferSize = Size + 8<<10
)

var recordBuffers = sync.Pool{New: func() any { return new([recordBufferSize]byte) }}

// A Conn buffers TLS records below the TLS layer. It holds no buffer while idle.
type Conn struct {
	net.Conn

	batches atomic.Int32 // calls of Batch in progress
	closing atomic.Bool

	// mu guards out and n, and is held while they are written.
	mu  iolock.Lock
	out *[recordBufferSize]byte // TLS records collected for one write; nil while not batching
	n   int

	// Read state. It needs no lock, because TLS serializes reads.
	in         *[recordBufferSize]byte
	begin, end int
	more       bool // the last read filled the caller's buffer, so expect more
}

// New returns a Conn for [crypto/tls.Client] or [crypto/tls.Server] to use in place of c.
func New(c net.Conn) *Conn { return &Conn{Conn: c} }

// maxRecordPayload is the write size that always fits into one TLS record and so needs no batching.
const maxRecordPayload = 1 << 10

// Batch writes b to secure, the TLS connection on top of c, and sends the resulting records together.
func (c *Conn) Batch(secure io.Writer, b []byte) (int, error) {
	if len(b) <= maxRecordPayload {
		return secure.Write(b)
	}
	c.batches.Add(1)
	defer c.batches.Add(-1)
	if c.closing.Load() {
		return 0, net.ErrClosed
	}
	c.cork()
	n, err := secure.Write(b)
	if flushErr := c.uncork(); err == nil && flushErr != nil {
		return 0, flushErr
	}
	return n, err
}

// CloseTLS closes secure, the TLS connection on top of c. It interrupts a Batch, as [crypto/tls.Conn.Close] interrupts
// a Write. The closing alert would otherwise queue behind data that the peer may never read.
func (c *Conn) CloseTLS(secure io.Closer) error {
	c.closing.Store(true)
	if c.batches.Load() > 0 {
		return c.Close()
	}
	return secure.Close()
}

// Write buffers b while TLS records are being collected for a single write. At other times it writes b directly.
func (c *Conn) Write(b []byte) (int, error) {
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

func (c *Conn) cork() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.out == nil {
		c.out = recordBuffers.Get().(*[recordBufferSize]byte)
	}
}

// uncork flushes the write buffer and stops buffering.
func (c *Conn) uncork() error {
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
func (c *Conn) flush() error {
	if c.n == 0 {
		return nil
	}
	_, err := c.Conn.Write(c.out[:c.n])
	c.n = 0
	return err
}

// Read reads ahead into a buffer while data arrives quickly, and reads directly otherwise.
func (c *Conn) Read(b []byte) (int, error) {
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

func (c *Conn) dropInput() {
	if c.in != nil {
		recordBuffers.Put(c.in)
		c.in = nil
	}
}
