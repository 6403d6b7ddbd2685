package listeners

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
)

// Mux splits the connections of one listener into local and remote ones, because Linux cannot bind a port on
// all addresses while it is bound on loopback. Only socket addresses count, not headers such as X-Forwarded-For.
type Mux struct {
	net.Listener
	own    netip.Addr // if valid, connections to this address are local too
	local  *subListener
	remote *subListener
}

// subListener is a net.Listener for either the local or the remote connections of a Mux.
type subListener struct {
	addr   net.Addr
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

// NewMux returns a Mux that splits l's connections into local and remote ones. configured is the registry's configured
// host:port, whose host the local listener's Addr reports. If keeps is set, all connections to that host count as
// local.
func NewMux(l net.Listener, configured string, keeps bool) *Mux {
	m := &Mux{Listener: l}
	addr := l.Addr()
	host, _, _ := net.SplitHostPort(configured)
	ip, err := netip.ParseAddr(host)
	if host == "localhost" {
		ip, err = netip.AddrFrom4([4]byte{127, 0, 0, 1}), nil
	}
	if at, ok := addr.(*net.TCPAddr); ok && err == nil {
		addr = net.TCPAddrFromAddrPort(netip.AddrPortFrom(ip, uint16(at.Port)))
		if keeps {
			m.own = ip
		}
	}
	part := func(addr net.Addr) *subListener {
		return &subListener{addr: addr, conns: make(chan net.Conn), closed: make(chan struct{})}
	}
	m.local, m.remote = part(addr), part(l.Addr())
	return m
}

// Local returns the listener for the node's own users.
func (m *Mux) Local() net.Listener { return m.local }

// Remote returns the listener for other machines. Serve it in plain HTTP, which Docker expects of a mirror.
func (m *Mux) Remote() net.Listener { return m.remote }

// Run distributes connections until ctx is done or the listener is closed.
func (m *Mux) Run(ctx context.Context) error {
	defer m.local.shutdown()
	defer m.remote.shutdown()
	stop := context.AfterFunc(ctx, func() { _ = m.Close() })
	defer stop()
	for {
		c, err := m.Accept()
		var temp interface{ Temporary() bool } // for example, too many open files
		switch {
		case err == nil:
			m.listenerFor(c).deliver(c)
		case errors.Is(err, net.ErrClosed):
			return nil
		case errors.As(err, &temp) && temp.Temporary():
			retry.Sleep(ctx, 10*time.Millisecond)
		default:
			return fmt.Errorf("serving on %s: %w", m.Addr(), err)
		}
	}
}

func (m *Mux) listenerFor(c net.Conn) *subListener {
	if from := addrOf(c.RemoteAddr()); from.IsLoopback() || (m.own.IsValid() && m.own == addrOf(c.LocalAddr())) {
		return m.local
	}
	return m.remote
}

func addrOf(a net.Addr) netip.Addr {
	ap, err := netip.ParseAddrPort(a.String())
	if err != nil {
		return netip.Addr{}
	}
	return ap.Addr().Unmap().WithZone("")
}

func (l *subListener) deliver(c net.Conn) {
	select {
	case l.conns <- c:
	case <-l.closed:
		_ = c.Close()
	}
}

// Accept implements net.Listener.
func (l *subListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *subListener) shutdown() { l.once.Do(func() { close(l.closed) }) }

// Close implements net.Listener.
func (l *subListener) Close() error {
	l.shutdown()
	return nil
}

// Addr implements net.Listener.
func (l *subListener) Addr() net.Addr { return l.addr }
