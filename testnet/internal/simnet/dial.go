package simnet

import (
	"cmp"
	"context"
	"net"
	"syscall"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
)

// Linux's defaults.
const (
	defaultDialTimeout = 127 * time.Second
	defaultAckTimeout  = 15 * time.Minute
)

// Dial implements sockets.Stack. Of the dialer it uses the timeout, the local IP address and the control functions.
func (h *Host) Dial(ctx context.Context, dialer net.Dialer, network, address string) (net.Conn, error) {
	to, err := h.resolve(network, address)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: network, Err: err}
	}
	if to.ip.IsUnspecified() {
		to.ip = localhost()
	}
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(dialer.Timeout, defaultDialTimeout))
	defer cancel()
	if err := control(ctx, dialer, to); err != nil {
		return nil, opError("dial", to, err)
	}
	for backoff := time.Second; ; backoff *= 2 { // the kernel repeats its SYN
		server, roundTrip := h.probe(to)
		if server != nil && retry.Sleep(ctx, roundTrip) {
			return h.connect(dialer, server, to)
		}
		if !retry.Sleep(ctx, backoff) {
			return nil, opError("dial", to, ctx.Err())
		}
	}
}

// control calls the dialer's hook, with which programs refuse addresses.
func control(ctx context.Context, dialer net.Dialer, to endpoint) error {
	switch addr := to.addr(); {
	case dialer.ControlContext != nil:
		return dialer.ControlContext(ctx, addr.Network(), addr.String(), noSocket{})
	case dialer.Control != nil:
		return dialer.Control(addr.Network(), addr.String(), noSocket{})
	}
	return nil
}

// noSocket is a syscall.RawConn that ignores socket options.
type noSocket struct{ syscall.RawConn }

func (noSocket) Control(func(fd uintptr)) error { return nil }

// probe returns the host that would answer a SYN now, or nil.
func (h *Host) probe(to endpoint) (server *Host, roundTrip time.Duration) {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	if server = h; !h.owns(to) {
		server = h.net.hosts[to.ip]
	}
	if h.frozen > 0 || !h.net.reachable(h, server) {
		return nil, 0
	}
	return server, 2 * h.net.route(h, server).Latency
}

// connect completes the handshake with a listener of server.
func (h *Host) connect(dialer net.Dialer, server *Host, to endpoint) (net.Conn, error) {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	l := server.listenerAt(to)
	if l == nil {
		return nil, opError("dial", to, syscall.ECONNREFUSED)
	}
	ackTimeout := cmp.Or(server.ackTimeouts[to.port], defaultAckTimeout)
	dialled, accepted := newConn(h, h.source(dialer, to), ackTimeout), newConn(server, to, ackTimeout)
	dialled.peer, accepted.peer = accepted, dialled
	l.backlog = append(l.backlog, accepted)
	l.changed.Signal()
	return dialled, nil
}

// source returns the local end of a new connection.
func (h *Host) source(dialer net.Dialer, to endpoint) endpoint {
	ip := h.ip
	switch bound, _ := dialer.LocalAddr.(*net.TCPAddr); {
	case to.isUnix():
		return endpoint{path: "@"}
	case bound != nil && bound.IP != nil:
		ip = bound.AddrPort().Addr().Unmap()
	case to.ip.IsLoopback() && to.ip.Is6():
		ip = to.ip
	case to.ip.IsLoopback():
		ip = localhost()
	}
	return endpoint{ip: ip, port: h.ephemeralPort()}
}
