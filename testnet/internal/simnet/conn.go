package simnet

import (
	"bytes"
	"io"
	"net"
	"os"
	"sync"
	"time"
)

const (
	maxSegment = 64 << 10
	sendBuffer = 256 << 10
	// A write of up to smallWrite bytes may overfill the send buffer. crypto/tls holds a mutex while it writes its
	// closing alert, and virtual time stands still while anybody waits for a mutex.
	smallWrite = 64
)

// A conn is one end of a connection.
type conn struct {
	host       *Host
	peer       *conn
	local      endpoint
	ackTimeout time.Duration

	readable, writable, sendable sync.Cond
	readDeadline, writeDeadline  time.Time
	closed                       bool
	err                          error // why the connection broke

	unsent     [][]byte // a nil slice ends the stream
	unsentSize int
	writing    bool // a Write is in progress, which others must not interleave with
	sending    bool // send is running
	pace       queue

	unread     []segment // on their way, or arrived
	unreadSize int
}

// A segment is a part of a stream. One without data ends the stream.
type segment struct {
	data    []byte
	arrival time.Time
}

func newConn(h *Host, local endpoint, ackTimeout time.Duration) *conn {
	c := &conn{host: h, local: local, ackTimeout: ackTimeout}
	c.readable.L, c.writable.L, c.sendable.L = &h.net.mu, &h.net.mu, &h.net.mu
	h.net.conns[c] = true
	return c
}

func (c *conn) LocalAddr() net.Addr  { return c.local.addr() }
func (c *conn) RemoteAddr() net.Addr { return c.peer.local.addr() }

func (c *conn) Read(b []byte) (int, error) {
	c.host.net.mu.Lock()
	defer c.host.net.mu.Unlock()
	for {
		empty := len(c.unread) == 0 || c.host.frozen > 0
		switch {
		case c.closed:
			return 0, opError("read", c.peer.local, net.ErrClosed)
		case passed(c.readDeadline):
			return 0, opError("read", c.peer.local, os.ErrDeadlineExceeded)
		case len(b) == 0:
			return 0, nil
		case empty && c.err != nil:
			return 0, opError("read", c.peer.local, c.err)
		case empty:
			wait(&c.readable, c.readDeadline)
		case !passed(c.unread[0].arrival):
			wait(&c.readable, earlier(c.unread[0].arrival, c.readDeadline))
		case c.unread[0].data == nil:
			return 0, io.EOF
		default:
			return c.take(b), nil
		}
	}
}

func (c *conn) Write(b []byte) (n int, err error) {
	c.host.net.mu.Lock()
	defer c.host.net.mu.Unlock()
	for c.writing {
		c.writable.Wait()
	}
	c.writing = true
	defer func() {
		c.writing = false
		c.writable.Broadcast()
	}()
	limit := c.host.shrunk(sendBuffer)
	if len(b) <= smallWrite {
		limit = 2 * sendBuffer
	}
	for n < len(b) {
		switch {
		case c.closed:
			return n, opError("write", c.peer.local, net.ErrClosed)
		case c.err != nil:
			return n, opError("write", c.peer.local, c.err)
		case passed(c.writeDeadline):
			return n, opError("write", c.peer.local, os.ErrDeadlineExceeded)
		case c.unsentSize >= limit:
			wait(&c.writable, c.writeDeadline)
		default:
			part := b[n:min(len(b), n+maxSegment)]
			c.enqueue(bytes.Clone(part))
			n += len(part)
		}
	}
	return n, nil
}

func (c *conn) Close() error {
	c.host.net.mu.Lock()
	defer c.host.net.mu.Unlock()
	if c.closed {
		return opError("close", c.peer.local, net.ErrClosed)
	}
	c.close()
	return nil
}

func (c *conn) SetDeadline(t time.Time) error {
	_ = c.SetReadDeadline(t) // never fails
	return c.SetWriteDeadline(t)
}

func (c *conn) SetReadDeadline(t time.Time) error {
	c.host.net.mu.Lock()
	defer c.host.net.mu.Unlock()
	c.readDeadline = t
	c.readable.Broadcast()
	return nil
}

func (c *conn) SetWriteDeadline(t time.Time) error {
	c.host.net.mu.Lock()
	defer c.host.net.mu.Unlock()
	c.writeDeadline = t
	c.writable.Broadcast()
	return nil
}

// The functions below need the network's lock.

// take moves the data that has arrived into b.
func (c *conn) take(b []byte) (n int) {
	for n < len(b) && len(c.unread) > 0 && c.unread[0].data != nil && passed(c.unread[0].arrival) {
		first := &c.unread[0]
		copied := copy(b[n:], first.data)
		n += copied
		if first.data = first.data[copied:]; len(first.data) == 0 {
			*first, c.unread = segment{}, c.unread[1:]
		}
	}
	if c.unreadSize >= c.peer.host.shrunk(receiveWindow) {
		c.peer.sendable.Broadcast()
	}
	c.unreadSize -= n
	return n
}

// close ends the stream after the data that was written.
func (c *conn) close() {
	c.closed, c.unread = true, nil
	c.enqueue(nil)
	c.wake()
}

// fail breaks this end. Data that is already on its way to it can still be read.
func (c *conn) fail(err error) {
	if c.err == nil {
		c.err = err
		c.wake()
	}
}

func (c *conn) wake() {
	c.readable.Broadcast()
	c.writable.Broadcast()
	c.sendable.Broadcast()
	c.peer.sendable.Broadcast()
}

// wait waits for cond, at most until the deadline. A zero deadline is none.
func wait(cond *sync.Cond, deadline time.Time) {
	if !deadline.IsZero() {
		timer := time.AfterFunc(time.Until(deadline), func() {
			cond.L.Lock()
			defer cond.L.Unlock()
			cond.Broadcast()
		})
		defer timer.Stop()
	}
	cond.Wait()
}

func passed(deadline time.Time) bool { return !deadline.IsZero() && !time.Now().Before(deadline) }

func earlier(t, deadline time.Time) time.Time {
	if deadline.IsZero() || t.Before(deadline) {
		return t
	}
	return deadline
}
