package simnet

import (
	"errors"
	"net"
	"sync"
	"syscall"
)

// Listen implements sockets.Stack. It ignores socket options, and creates no file for a Unix socket.
func (h *Host) Listen(_ net.ListenConfig, network, address string) (net.Listener, error) {
	at, err := h.resolve(network, address)
	if err != nil {
		return nil, &net.OpError{Op: "listen", Net: network, Err: err}
	}
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	switch {
	case !h.owns(at):
		return nil, opError("listen", at, syscall.EADDRNOTAVAIL)
	case !at.isUnix() && at.port == 0:
		at.port = h.ephemeralPort()
	case h.listenerAt(at) != nil:
		return nil, opError("listen", at, syscall.EADDRINUSE)
	}
	l := &listener{host: h, at: at, changed: sync.NewCond(&h.net.mu)}
	h.listeners[at] = l
	return l, nil
}

// ListenPacket implements sockets.Stack. The network has no UDP.
func (h *Host) ListenPacket(network, _ string) (net.PacketConn, error) {
	return nil, &net.OpError{Op: "listen", Net: network, Err: errors.ErrUnsupported}
}

type listener struct {
	host    *Host
	at      endpoint
	changed *sync.Cond
	backlog []*conn
	closed  bool
}

func (l *listener) Addr() net.Addr { return l.at.addr() }

func (l *listener) Accept() (net.Conn, error) {
	l.host.net.mu.Lock()
	defer l.host.net.mu.Unlock()
	for !l.closed && len(l.backlog) == 0 {
		l.changed.Wait()
	}
	if l.closed {
		return nil, opError("accept", l.at, net.ErrClosed)
	}
	c := l.backlog[0]
	l.backlog = l.backlog[1:]
	return c, nil
}

func (l *listener) Close() error {
	l.host.net.mu.Lock()
	defer l.host.net.mu.Unlock()
	if l.closed {
		return opError("close", l.at, net.ErrClosed)
	}
	l.closed = true
	delete(l.host.listeners, l.at)
	for _, c := range l.backlog {
		c.close()
	}
	l.changed.Broadcast()
	return nil
}

func opError(op string, at endpoint, err error) error {
	return &net.OpError{Op: op, Net: at.addr().Network(), Addr: at.addr(), Err: err}
}
