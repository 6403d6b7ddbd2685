package p2p

import (
	"errors"
	"net"
	"sync"
	"time"
)

const (
	// sniffTimeout limits the wait for the first bytes of an inbound TCP connection, which identify its protocol.
	sniffTimeout = 10 * time.Second
	// maxSniffing limits the connections whose protocol is not yet identified.
	maxSniffing = 256
)

// A listenerMux shares a TCP port between libp2p and unencrypted data connections from LAN peers. It routes by first
// byte: libp2p connections start with the length of "/multistream/1.0.0\n".
type listenerMux struct {
	net.Listener
	onPlain func(net.Conn) // receives unencrypted data connections, with a deadline set

	accepted chan acceptResult
	slots    chan struct{} // semaphore for connections whose protocol is not yet identified
	once     sync.Once
	closed   chan struct{}
}

type acceptResult struct {
	c   net.Conn
	err error
}

func newListenerMux(l net.Listener, onPlain func(net.Conn)) *listenerMux {
	s := &listenerMux{Listener: l, onPlain: onPlain, accepted: make(chan acceptResult), slots: make(chan struct{}, maxSniffing), closed: make(chan struct{})}
	go s.run()
	return s
}

// run accepts until the listener is closed.
func (s *listenerMux) run() {
	for {
		c, err := s.Listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			s.deliver(acceptResult{err: err})
			continue
		}
		select {
		case s.slots <- struct{}{}:
			go func() {
				defer func() { <-s.slots }()
				s.sniff(c)
			}()
		default: // libp2p has limits of its own
			s.deliver(acceptResult{c: c})
		}
	}
}

func (s *listenerMux) sniff(c net.Conn) {
	var first [1]byte
	err := c.SetDeadline(time.Now().Add(sniffTimeout))
	if err == nil {
		_, err = c.Read(first[:])
	}
	if err != nil {
		_ = c.Close()
		return
	}
	begun := &peekedConn{Conn: c, peeked: first[:]}
	if first[0] == plainMagic[0] {
		s.onPlain(begun)
		return
	}
	if err := c.SetDeadline(time.Time{}); err != nil {
		_ = c.Close()
		return
	}
	s.deliver(acceptResult{c: begun})
}

func (s *listenerMux) deliver(a acceptResult) {
	select {
	case s.accepted <- a:
	case <-s.closed:
		if a.c != nil {
			_ = a.c.Close()
		}
	}
}

// Accept implements net.Listener for libp2p.
func (s *listenerMux) Accept() (net.Conn, error) {
	select {
	case a := <-s.accepted:
		return a.c, a.err
	case <-s.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (s *listenerMux) Close() error {
	s.once.Do(func() { close(s.closed) })
	return s.Listener.Close()
}

// A peekedConn replays bytes that were already read from the connection.
type peekedConn struct {
	net.Conn
	peeked []byte
}

func (c *peekedConn) Read(b []byte) (int, error) {
	if len(c.peeked) > 0 {
		n := copy(b, c.peeked)
		c.peeked = c.peeked[n:]
		return n, nil
	}
	return c.Conn.Read(b)
}
