package upstream

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"syscall"
	"time"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/node/internal/login"
	"github.com/dockchains/dockchain/p2p/reach"
)

const dialTimeout = 10 * time.Second

// hostClient is one registry, as far as it is known.
type hostClient struct {
	c      *Client
	scheme string // the only one, or ""
	host   string // host[:port] that is asked
	// direct goes to the registry, foreign to where it leads, and lax to those of them that
	// may have any certificate.
	direct, redirected, insecure *http.Transport
	certErr                      error // what of its certificates does not read
	transfers                    chan struct{}
	keys                         *login.Authorizer
	origin                       reach.Origin
	limits                       rateLimits

	mu         sync.Mutex
	lastScheme string // the scheme that it answered last
}

func newHostClient(c *Client, scheme, host string) *hostClient {
	s := &hostClient{
		c:         c,
		scheme:    scheme,
		host:      host,
		transfers: make(chan struct{}, c.cfg.PerHost),
		limits:    rateLimits{byKey: cache.New[limitKey, rateLimit](maxLimits)},
	}
	s.keys = c.credentials(host, scheme == "http")
	own, others, err := tlsConfigs(c.cfg.CertDirs, host)
	s.certErr = err
	if c.anonymous {
		own = others.Clone()
	}
	own.InsecureSkipVerify = c.isInsecure(host)
	s.direct, s.redirected, s.insecure = s.transport(s.recordOrigin, own), s.transport(s.checkDial, others), s.transport(s.checkDial, &tls.Config{InsecureSkipVerify: true})
	if c.isInsecure(host) {
		s.direct.TLSHandshakeTimeout = 3 * time.Second // it may be waiting for plain HTTP
	}
	return s
}

func (s *hostClient) close() {
	for _, t := range []*http.Transport{s.direct, s.redirected, s.insecure} {
		t.CloseIdleConnections()
	}
}

type dialControl func(ctx context.Context, network, address string, c syscall.RawConn) error

func (s *hostClient) transport(check dialControl, certs *tls.Config) *http.Transport {
	d := &net.Dialer{Timeout: dialTimeout, ControlContext: check}
	return &http.Transport{
		Proxy:                  http.ProxyFromEnvironment,
		TLSClientConfig:        certs,
		ForceAttemptHTTP2:      true,
		MaxIdleConnsPerHost:    s.c.cfg.PerHost,
		IdleConnTimeout:        30 * time.Second,
		TLSHandshakeTimeout:    dialTimeout,
		ResponseHeaderTimeout:  s.c.cfg.Stall,
		DisableCompression:     true, // layers are what they are
		MaxResponseHeaderBytes: 64 << 10,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := d.DialContext(ctx, network, address)
			if err != nil {
				return nil, err
			}
			return &idleTimeoutConn{Conn: conn, stall: s.c.cfg.Stall}, nil
		},
	}
}

// idleTimeoutConn fails when the other side falls silent.
type idleTimeoutConn struct {
	net.Conn
	stall time.Duration
}

func (c *idleTimeoutConn) Read(p []byte) (int, error) {
	if err := c.SetReadDeadline(time.Now().Add(c.stall)); err != nil {
		return 0, err
	}
	return c.Conn.Read(p)
}

// recordOrigin notes where the registry is. Its name may not come to mean something nearer
// (DNS rebinding), and nothing is ever asked of link-local addresses.
func (s *hostClient) recordOrigin(_ context.Context, _, address string, _ syscall.RawConn) error {
	ap, err := netip.ParseAddrPort(address)
	if err != nil {
		return err
	}
	d := s.c.distance(ap)
	if d == reach.Link {
		return fmt.Errorf("%w: %s is link-local", ErrDenied, ap.Addr())
	}
	return s.denyUnless(ap, s.origin.Found(d))
}

// checkDial refuses to connect nearer than the registry is.
func (s *hostClient) checkDial(_ context.Context, _, address string, _ syscall.RawConn) error {
	ap, err := netip.ParseAddrPort(address)
	if err != nil {
		return err
	}
	return s.allow(ap)
}

func (s *hostClient) allow(ap netip.AddrPort) error {
	return s.denyUnless(ap, s.origin.Allows(s.c.distance(ap)))
}

func (s *hostClient) denyUnless(ap netip.AddrPort, allowed bool) error {
	if allowed {
		return nil
	}
	return fmt.Errorf("%w: %s leads to %s, which is in a more private network", ErrDenied, s.host, ap)
}

// discard lets the connection be used again where little is left of an answer.
func discard(res *http.Response) {
	if res == nil {
		return
	}
	_, _ = io.CopyN(io.Discard, res.Body, 4<<10)
	_ = res.Body.Close()
}
