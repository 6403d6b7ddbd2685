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

// hostClient holds the transports, credentials and rate limits for one registry host.
type hostClient struct {
	c      *Client
	scheme string // fixed scheme, or "" to detect it
	host   string // host[:port] of the API
	// direct connects to the registry, redirected to its redirect targets, and insecure to the targets that may have
	// any certificate.
	direct, redirected, insecure *http.Transport
	certErr                      error // error from loading the certificate files
	transfers                    chan struct{}
	keys                         *login.Authorizer
	origin                       reach.Origin
	limits                       rateLimits

	mu         sync.Mutex
	lastScheme string // the scheme that last worked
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
	s.direct = s.transport(s.recordOrigin, own)
	s.redirected = s.transport(s.checkDial, others)
	s.insecure = s.transport(s.checkDial, &tls.Config{InsecureSkipVerify: true})
	if c.isInsecure(host) {
		s.direct.TLSHandshakeTimeout = 3 * time.Second // a plain HTTP server may never answer the handshake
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
		HTTP2:                  &http.HTTP2Config{SendPingTimeout: pingInterval},
		DisableCompression:     true, // blobs must arrive byte for byte
		MaxResponseHeaderBytes: 64 << 10,
		DialContext:            d.DialContext,
	}
}

// recordOrigin is a dial hook that records whether the registry's address is public, on a private network or on
// loopback. To prevent DNS rebinding, it rejects an address that is more local than the registry's earlier ones. It
// always rejects link-local addresses.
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

// checkDial is a dial hook that rejects addresses in a more private network than the registry's.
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

// discard drains up to 4 KiB of a response and closes it, so that the connection can be reused.
func discard(res *http.Response) {
	if res == nil {
		return
	}
	_, _ = io.CopyN(io.Discard, res.Body, 4<<10)
	_ = res.Body.Close()
}
