package upstream

import (
	"cmp"
	"crypto/tls"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/machine"
)

const dialTimeout = 10 * time.Second

// hostKey identifies a hostClient. It includes the machine's settings, so that changes apply to the next request.
type hostKey struct {
	scheme, host string
	tlsVersion   string
	tryTLS       bool
	dialTimeout  time.Duration
}

// hostClient holds the transports, credentials and rate limits for one registry host.
type hostClient struct {
	c           *Client
	scheme      string // fixed scheme, or "" to detect it
	host        string // host[:port] of the API
	allowHTTP   bool   // scheme detection may fall back to plain HTTP
	dialTimeout time.Duration
	// direct is the pool for the registry itself. redirected is for the hosts that it redirects to, and insecure
	// for those of them whose TLS certificates need not be verified.
	direct, redirected, insecure *connPool
	certErr                      error      // error from loading the certificate files
	cas                          caVersions // those of the CA files that were loaded
	transfers                    chan struct{}
	keys                         *login.Authorizer
	guard                        *addressGuard
	limits                       rateLimits

	mu          sync.Mutex
	lastScheme  string        // the scheme that last worked
	slowStart   time.Duration // how long a blob took to start, at slowStartAt
	slowStartAt time.Time
}

func newHostClient(c *Client, scheme, host string, settings machine.Host) *hostClient {
	insecure := c.isInsecureWith(host, settings)
	s := &hostClient{
		c:           c,
		scheme:      scheme,
		host:        host,
		allowHTTP:   insecure || settings.TryTLS,
		dialTimeout: cmp.Or(settings.DialTimeout, dialTimeout),
		transfers:   make(chan struct{}, c.cfg.PerHost),
	}
	s.keys = c.credentials(host, scheme == "http" || settings.TryTLS)
	s.cas = caVersionsOf(c.cfg.CertDirs, host) // first, so that a change while loading is noticed
	own, others, err := tlsConfigs(c.cfg.CertDirs, host, settings.TLS)
	s.certErr = err
	if c.anonymous {
		own = others.Clone()
	}
	own.InsecureSkipVerify = insecure || settings.TLS.SkipVerify
	allowed, _ := parsePrivateHosts(c.cfg.PrivateHosts) // Validate reports invalid entries
	s.guard = &addressGuard{
		registry: host,
		verified: scheme != "http" && !s.allowHTTP && !own.InsecureSkipVerify,
		allowed:  allowed[host],
		distance: c.distance,
	}
	handshakeTimeout := dialTimeout
	if s.allowHTTP {
		handshakeTimeout = 3 * time.Second // a plain HTTP server may never answer the handshake
	}
	s.direct = s.newPool(s.dialRegistry, own, handshakeTimeout)
	s.redirected = s.newPool(s.dialTarget, others, dialTimeout)
	s.insecure = s.newPool(s.dialTarget, &tls.Config{InsecureSkipVerify: true}, dialTimeout)
	return s
}

func (s *hostClient) close() {
	for _, p := range []*connPool{s.direct, s.redirected, s.insecure} {
		p.closeIdle()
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
