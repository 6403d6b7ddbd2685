package upstream

import (
	"crypto/tls"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/node/internal/login"
)

const dialTimeout = 10 * time.Second

// hostClient holds the transports, credentials and rate limits for one registry host.
type hostClient struct {
	c      *Client
	scheme string // fixed scheme, or "" to detect it
	host   string // host[:port] of the API
	// direct is the transport for the registry itself. redirected is for the hosts that it redirects to, and insecure
	// for those of them whose TLS certificates need not be verified.
	direct, redirected, insecure *http.Transport
	certErr                      error // error from loading the certificate files
	transfers                    chan struct{}
	keys                         *login.Authorizer
	guard                        *addressGuard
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
	allowed, _ := parsePrivateHosts(c.cfg.PrivateHosts) // Validate reports invalid entries
	s.guard = &addressGuard{
		registry: host,
		verified: scheme != "http" && !own.InsecureSkipVerify,
		allowed:  allowed[host],
		distance: c.distance,
	}
	s.direct = s.transport(s.dialRegistry, own)
	s.redirected = s.transport(s.dialTarget, others)
	s.insecure = s.transport(s.dialTarget, &tls.Config{InsecureSkipVerify: true})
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

func (s *hostClient) transport(dial dialFunc, certs *tls.Config) *http.Transport {
	return &http.Transport{
		Proxy:                  s.c.proxy,
		TLSClientConfig:        certs,
		ForceAttemptHTTP2:      true,
		MaxIdleConnsPerHost:    s.c.cfg.PerHost,
		IdleConnTimeout:        30 * time.Second,
		TLSHandshakeTimeout:    dialTimeout,
		HTTP2:                  &http.HTTP2Config{SendPingTimeout: pingInterval},
		DisableCompression:     true, // blobs must arrive byte for byte
		MaxResponseHeaderBytes: 64 << 10,
		DialContext:            dial,
	}
}

// discard drains up to 4 KiB of a response and closes it, so that the connection can be reused.
func discard(res *http.Response) {
	if res == nil {
		return
	}
	_, _ = io.CopyN(io.Discard, res.Body, 4<<10)
	_ = res.Body.Close()
}
