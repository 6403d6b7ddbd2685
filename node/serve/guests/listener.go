package guests

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/netip"
	"os"
	"sync"
	"syscall"
	"time"

	"github.com/dockchains/dockchain/internal/congestion"
)

const (
	// maxConns and maxConnsPerAddress limit open connections, in total and per client address. They exceed the request
	// limits because most connections are idle or queued.
	maxConns, maxConnsPerAddress = 4 * maxRequests, 16 * maxRequestsPerAddress
	// maintenanceInterval is how often the day's traffic counters are saved, and a failed listen is retried.
	maintenanceInterval = 5 * time.Second
)

// listen returns the listener, opening it if necessary. It returns nil on failure.
func (d *Server) listen() net.Listener {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.listener != nil {
		return d.listener
	}
	ln, err := congestion.Listen(d.Sockets, d.Listen)
	if err = d.explainListenError(err); err != nil && d.listenErr == nil {
		d.log.Error("cannot listen for guests; will retry", "err", err)
	}
	d.listener, d.listenErr = ln, err
	return ln
}

func (d *Server) explainListenError(err error) error {
	const behind = "or put the node behind a web server with --guests-listen 127.0.0.1:8080"
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return fmt.Errorf("another program listens on %s; stop it, %s", d.Listen, behind)
	case errors.Is(err, os.ErrPermission):
		return fmt.Errorf("this user may not listen on %s; give the node the capability CAP_NET_BIND_SERVICE, %s", d.Listen, behind)
	}
	return err
}

// Run serves guests until ctx ends. Its failures never stop the node.
func (d *Server) Run(ctx context.Context) {
	var wg sync.WaitGroup
	defer wg.Wait()
	// No HTTP/2: it would rule out sendfile, and long responses would share their deadlines.
	s := &http.Server{
		Handler: d, ReadHeaderTimeout: d.Patience / 2, ReadTimeout: d.Patience / 2, IdleTimeout: d.Patience, MaxHeaderBytes: 16 << 10,
		BaseContext: func(net.Listener) context.Context { return ctx }, ConnContext: withConn, DisableGeneralOptionsHandler: true,
		ErrorLog: log.New(io.Discard, "", 0), // the log would contain guests' addresses
	}
	defer s.Close()
	tick := time.NewTicker(min(maintenanceInterval, d.Patience))
	defer tick.Stop()
	for serves := false; ; {
		if ln := d.listen(); ln != nil && !serves {
			serves = true
			d.log.Info("guests can pull", "name", d.Name, "listen", ln.Addr())
			wg.Go(func() { _ = s.Serve(d.wrapTLS(&limitListener{ln, d})) }) // returns when s is closed
			if d.tls != nil {
				wg.Go(func() { d.tls.run(ctx) })
				wg.Go(func() { d.watchCertificate(ctx) })
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			d.traffic.save()
			d.visitors.prune()
		}
	}
}

// limitListener is a net.Listener that limits the number of open connections.
type limitListener struct {
	net.Listener
	server *Server
}

// Accept implements net.Listener.
func (l *limitListener) Accept() (net.Conn, error) {
	for {
		c, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		from := c.RemoteAddr().(*net.TCPAddr).AddrPort().Addr()
		one := &trackedConn{Conn: c, tracker: &l.server.conns, from: subnetOf(from), idleSince: time.Now()}
		if l.server.conns.admit(one, l.server.isProxy(from)) {
			return one, nil
		}
		_ = c.Close()
	}
}

// connTracker tracks open connections. At the limit it closes the longest idle connection, so that clients that never
// send a request cannot lock others out.
type connTracker struct {
	mu   sync.Mutex
	open map[*trackedConn]bool // open connections; true while one is serving a request
}

type trackedConn struct {
	net.Conn
	tracker   *connTracker
	from      netip.Prefix
	idleSince time.Time // when the connection became idle; guarded by tracker.mu
}

// ReadFrom lets the HTTP server use sendfile.
func (c *trackedConn) ReadFrom(r io.Reader) (int64, error) { return io.Copy(c.Conn, r) }

// CloseWrite lets the HTTP server end a response before a reset can discard it.
func (c *trackedConn) CloseWrite() error {
	if socket, ok := c.Conn.(*net.TCPConn); ok {
		return socket.CloseWrite()
	}
	return errors.ErrUnsupported
}

func (c *trackedConn) Close() error {
	c.tracker.mu.Lock()
	delete(c.tracker.open, c)
	c.tracker.mu.Unlock()
	return c.Conn.Close()
}

func (all *connTracker) admit(c *trackedConn, isProxy bool) bool {
	all.mu.Lock()
	defer all.mu.Unlock()
	same := 0
	var oldest, oldestOfSame *trackedConn
	for other, active := range all.open {
		if other.from == c.from {
			same++
		}
		if !active && (oldest == nil || other.idleSince.Before(oldest.idleSince)) {
			oldest = other
		}
		if !active && other.from == c.from && (oldestOfSame == nil || other.idleSince.Before(oldestOfSame.idleSince)) {
			oldestOfSame = other
		}
	}
	hasTooMany := same >= maxConnsPerAddress && !isProxy
	if hasTooMany {
		oldest = oldestOfSame
	}
	if hasTooMany || len(all.open) >= maxConns {
		if oldest == nil {
			return false
		}
		delete(all.open, oldest)
		_ = oldest.Conn.Close()
	}
	if all.open == nil {
		all.open = map[*trackedConn]bool{}
	}
	all.open[c] = false
	return true
}

type connKey struct{}

func withConn(ctx context.Context, c net.Conn) context.Context {
	if secured, ok := c.(*tls.Conn); ok {
		c = secured.NetConn()
	}
	return context.WithValue(ctx, connKey{}, c)
}

// markActive protects the request's connection from being closed as idle, until the returned function is called.
func (all *connTracker) markActive(ctx context.Context) (markIdle func()) {
	c, _ := ctx.Value(connKey{}).(*trackedConn)
	set := func(active bool) {
		all.mu.Lock()
		defer all.mu.Unlock()
		if _, isOpen := all.open[c]; isOpen {
			all.open[c], c.idleSince = active, time.Now()
		}
	}
	set(true)
	return func() { set(false) }
}
