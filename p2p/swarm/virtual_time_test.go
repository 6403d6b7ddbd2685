package swarm

import (
	"bytes"
	"context"
	"net"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dockchains/dockchain/internal/sockets"
)

// inVirtualTime runs a test in a synctest bubble, with swarms that connect in memory. Call it from a test
// that is not parallel. It uses one thread, because the race detector can crash while several run a bubble's timers.
func inVirtualTime(t *testing.T, test func(*testing.T, *town)) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(patience) }) // the torrent library ends some goroutines only on a timer
		tn := newTown(t)
		tn.pair = memoryPair
		test(t, tn)
	})
}

// memoryPair is tcpPair in memory. Unlike net.Pipe, it buffers, so both ends can write at once.
func memoryPair(context.Context) (near, far net.Conn, err error) {
	near, a := net.Pipe()
	far, b := net.Pipe()
	go copyBuffered(a, b)
	go copyBuffered(b, a)
	return memoryConn{near, 1}, memoryConn{far, 2}, nil
}

func copyBuffered(to, from net.Conn) {
	defer to.Close()
	queue := make(chan []byte, 256)
	go func() {
		defer close(queue)
		for buf := make([]byte, 64<<10); ; {
			n, err := from.Read(buf)
			if err != nil {
				return
			}
			queue <- bytes.Clone(buf[:n])
		}
	}()
	for b := range queue {
		_, _ = to.Write(b) // after a failure, the queue must still drain
	}
}

// A memoryConn looks like a TCP connection to a loopback port.
type memoryConn struct {
	net.Conn
	port int
}

func (c memoryConn) RemoteAddr() net.Addr {
	return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: c.port}
}

// A memoryListener is a network stack that accepts all its dials itself.
type memoryListener struct {
	sockets.Stack
	conns  chan net.Conn
	closed chan struct{}
	dials  atomic.Int32
}

func newMemoryListener() *memoryListener {
	return &memoryListener{Stack: sockets.OrSystem(nil), conns: make(chan net.Conn), closed: make(chan struct{})}
}

func (l *memoryListener) Addr() net.Addr { return memoryConn{port: 1}.RemoteAddr() }

func (l *memoryListener) Close() error {
	close(l.closed)
	return nil
}

func (l *memoryListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *memoryListener) Dial(ctx context.Context, _ net.Dialer, _, _ string) (net.Conn, error) {
	near, far, err := memoryPair(ctx)
	l.conns <- memoryConn{far, 1 + int(l.dials.Add(1))}
	return near, err
}
