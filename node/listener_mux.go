package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// listenerMux is one listener for two kinds of clients, told apart by their address, since Linux gives
// nobody a port on all addresses while another has it on loopback. What clients say of themselves, as
// in X-Forwarded-For, plays no part.
type listenerMux struct {
	net.Listener
	own    netip.Addr   // where this node's user may be met besides loopback; invalid: nowhere
	local  *subListener // as if nobody else were served
	remote *subListener // in plain HTTP, which Docker wants of its mirrors
}

// subListener are the connections of one kind.
type subListener struct {
	mux    *listenerMux
	addr   net.Addr
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

// newListenerMux shares out what a listener accepts. The user's part has the address that was configured.
func newListenerMux(l net.Listener, configured string, keeps bool) *listenerMux {
	s := &listenerMux{Listener: l}
	addr := l.Addr()
	host, _, _ := net.SplitHostPort(configured)
	ip, err := netip.ParseAddr(host)
	if host == "localhost" {
		ip, err = netip.AddrFrom4([4]byte{127, 0, 0, 1}), nil
	}
	if at, ok := addr.(*net.TCPAddr); ok && err == nil {
		addr = net.TCPAddrFromAddrPort(netip.AddrPortFrom(ip, uint16(at.Port)))
		if keeps {
			s.own = ip
		}
	}
	part := func(addr net.Addr) *subListener {
		return &subListener{mux: s, addr: addr, conns: make(chan net.Conn), closed: make(chan struct{})}
	}
	s.local, s.remote = part(addr), part(l.Addr())
	return s
}

// run accepts until the listener is closed.
func (s *listenerMux) run(ctx context.Context) error {
	defer s.local.shutdown()
	defer s.remote.shutdown()
	stop := context.AfterFunc(ctx, func() { _ = s.Close() })
	defer stop()
	for {
		c, err := s.Accept()
		var passing interface{ Temporary() bool } // as when too many files are open
		switch {
		case err == nil:
			s.listenerFor(c).deliver(c)
		case errors.Is(err, net.ErrClosed):
			return nil
		case errors.As(err, &passing) && passing.Temporary():
			time.Sleep(10 * time.Millisecond)
		default:
			return fmt.Errorf("serving on %s: %w", s.Addr(), err)
		}
	}
}

func (s *listenerMux) listenerFor(c net.Conn) *subListener {
	if from := addrOf(c.RemoteAddr()); from.IsLoopback() || s.own.IsValid() && s.own == addrOf(c.LocalAddr()) {
		return s.local
	}
	return s.remote
}

func addrOf(a net.Addr) netip.Addr {
	ap, err := netip.ParseAddrPort(a.String())
	if err != nil {
		return netip.Addr{}
	}
	return ap.Addr().Unmap().WithZone("")
}

func (p *subListener) deliver(c net.Conn) {
	select {
	case p.conns <- c:
	case <-p.closed:
		_ = c.Close()
	}
}

// Accept implements net.Listener.
func (p *subListener) Accept() (net.Conn, error) {
	select {
	case c := <-p.conns:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

func (p *subListener) shutdown() { p.once.Do(func() { close(p.closed) }) }

// Close implements net.Listener.
func (p *subListener) Close() error {
	p.shutdown()
	return nil
}

// Addr implements net.Listener.
func (p *subListener) Addr() net.Addr { return p.addr }

// maxRefused bounds the addresses that the log has of clients outside of Config.Serve.
const maxRefused = 1000

// rangeFilter lets clients from some ranges in, those of this machine and of its containers.
type rangeFilter struct {
	ranges     addrRanges
	containers func() addrRanges
	log        *slog.Logger

	mu      sync.Mutex
	refused map[netip.Addr]bool
}

func (o *rangeFilter) guard(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		client, err := netip.ParseAddrPort(r.RemoteAddr)
		from := client.Addr().Unmap().WithZone("")
		if err != nil || !o.isServed(r, from) {
			o.logRefusal(from)
			api.RefuseClient(w, fmt.Errorf("%w: this node does not serve %s; its owner can, with dockchain run --serve %[2]s", api.ErrRefused, from))
			return
		}
		if isBrowser(r) {
			api.RefuseClient(w, fmt.Errorf("%w: this node gives web pages nothing", api.ErrRefused))
			return
		}
		next.ServeHTTP(w, r)
	})
}

// isBrowser tells of requests that a page may have made, which could read what is published in a private
// network. The Host header says nothing here, as machines may know this one by any name. Browsers send a
// language with every request, and clients of registries with none.
func isBrowser(r *http.Request) bool {
	return slices.ContainsFunc([]string{"Origin", "Sec-Fetch-Site", "Accept-Language"}, func(name string) bool { return r.Header.Get(name) != "" })
}

func (o *rangeFilter) isServed(r *http.Request, from netip.Addr) bool {
	if o.ranges.has(from) {
		return true
	}
	at, ok := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	return ok && addrOf(at) == from || o.containers().has(from)
}

// logRefusal logs each address once.
func (o *rangeFilter) logRefusal(from netip.Addr) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.refused[from] || len(o.refused) > maxRefused {
		return
	}
	if o.refused == nil {
		o.refused = map[netip.Addr]bool{}
	}
	if o.refused[from] = true; len(o.refused) > maxRefused {
		o.log.Warn("refused too many addresses outside of --serve to log more", "count", maxRefused)
		return
	}
	o.log.Warn("refused a client outside of --serve", "from", from)
}
