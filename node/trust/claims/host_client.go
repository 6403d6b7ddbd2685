package claims

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"syscall"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/nameproof"
	"github.com/dockchains/dockchain/node/author/registrykeeper"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/reach"
)

// requestTimeout limits one HTTP request for the proof that an author owns a name, including redirects.
const requestTimeout = 5 * time.Second

// A connection to a keeper is reused for keeperIdleTimeout. A download has up to maxIdlePerKeeper.
const keeperIdleTimeout, maxIdlePerKeeper = 30 * time.Second, 8

// keeperStall is how long a keeper may be silent. Later readers of a log join a running request, so that must end.
const keeperStall = 20 * time.Second

var errPrivateAddress = errors.New("it is on this machine or in a private network, where nodes ask only with --local-links")

// An outcome says what a check of a name has got from its host.
type outcome string

const (
	answered outcome = "answered" // a proof, or the word that there is none
	// refused means 401 or 403, or an address or certificate that checks do not accept. That lasts, but a name keeps
	// its owner through it.
	refused outcome = "refused"
	failed  outcome = "failed" // anything else, which the next request may not meet
)

// checkResult is the outcome of fetching the ownership proof of a claimed name, such as a domain.
type checkResult struct {
	author      ledger.AuthorID
	digest      digest.Digest // digest of the image that proves ownership of a registry namespace
	registry    bool          // the domain runs a registry
	isNode      bool          // a node serves the author's images at the domain
	prefixes    []string      // see record.Prefixes
	unreachable bool          // the check was inconclusive
	isRefusal   bool          // it was so for a reason that lasts; see [refused]
	problem     string        // for the user: the URL, what failed and how to fix it
}

func (a checkResult) outcome() outcome {
	switch {
	case !a.unreachable:
		return answered
	case a.isRefusal:
		return refused
	}
	return failed
}

// hostClient anonymously fetches the ownership proofs of claimed names, such as domains. Untrusted authors choose the
// names, so by default it connects only to public addresses.
type hostClient struct {
	Environment
	direct, proxied *http.Transport
	registries      *upstream.Client
	timeout         time.Duration // of one request for a proof
}

// newHostClient returns a client that keeps unused connections for idleTimeout, or none if that is 0.
func newHostClient(cfg Config, s Environment, idleTimeout time.Duration) *hostClient {
	h := &hostClient{Environment: s, timeout: requestTimeout}
	h.proxied = &http.Transport{
		DialContext:            h.dialWith(net.Dialer{}),
		Proxy:                  http.ProxyFromEnvironment,
		TLSClientConfig:        &tls.Config{RootCAs: cfg.Roots},
		DisableKeepAlives:      idleTimeout == 0,
		IdleConnTimeout:        idleTimeout,
		MaxIdleConnsPerHost:    maxIdlePerKeeper,
		MaxResponseHeaderBytes: 64 << 10,
	}
	h.direct = h.proxied.Clone()
	if h.direct.Proxy, h.direct.DialContext = nil, cfg.Dial; cfg.Dial != nil {
		h.proxied.Proxy = nil
	} else {
		h.direct.DialContext = h.dialWith(net.Dialer{Control: h.dialControl})
	}
	h.registries = upstream.New(upstream.Config{Transport: h, Sockets: s.Sockets, CertDirs: []string{}, Stall: keeperStall})
	return h
}

// withTimeout returns a client that shares h's connections, and waits for up to d for each proof.
func (h *hostClient) withTimeout(d time.Duration) *hostClient {
	patient := *h
	patient.timeout = d
	return &patient
}

func (h *hostClient) dialWith(d net.Dialer) func(ctx context.Context, network, address string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		return h.Machine.Dial(ctx, h.Sockets, d, network, address)
	}
}

// dialControl rejects non-public addresses at dial time, after DNS resolution.
func (h *hostClient) dialControl(_, address string, _ syscall.RawConn) error {
	at, err := netip.ParseAddrPort(address)
	if err != nil {
		return err
	}
	return h.checkAddr(at.Addr())
}

func (h *hostClient) checkAddr(a netip.Addr) error {
	if d := reach.Of(a); d == reach.Public || (h.LocalLinks && d > reach.Link && !a.Unmap().IsUnspecified()) {
		return nil
	}
	return errPrivateAddress
}

// RoundTrip implements http.RoundTripper.
func (h *hostClient) RoundTrip(req *http.Request) (*http.Response, error) {
	if req.URL.Scheme != "https" {
		return nil, errors.New("it leads to an address without TLS")
	}
	req = req.Clone(req.Context())
	req.Header.Set("User-Agent", h.UserAgent)
	if h.proxied.Proxy == nil {
		return h.direct.RoundTrip(req)
	}
	if via, err := h.proxied.Proxy(req); err == nil && via == nil {
		return h.direct.RoundTrip(req)
	}
	all, _ := h.Machine.Lookup(req.Context(), h.Sockets, req.URL.Hostname()) // only the proxy may be able to resolve it
	for _, a := range all {
		if err := h.checkAddr(a); err != nil {
			return nil, err
		}
	}
	return h.proxied.RoundTrip(req)
}

func (h *hostClient) query(ctx context.Context, name string) checkResult {
	switch nameproof.KindOf(name) {
	case nameproof.Domain:
		return h.queryDomain(ctx, name)
	case nameproof.GitHub:
		return h.queryGitHub(ctx, name)
	}
	return h.queryRegistry(ctx, name)
}

// queryRegistry fetches the digest of the image that proves who owns the registry namespace name. It uses HEAD, which
// registries do not count as a pull, and falls back to GET if the response has no digest.
func (h *hostClient) queryRegistry(ctx context.Context, name string) checkResult {
	ctx, cancel := context.WithTimeout(upstream.Promptly(ctx), h.timeout)
	defer cancel()
	place := nameproof.Location(name)
	ref, err := upstream.ParseRef(place)
	if err != nil {
		return checkResult{problem: err.Error()}
	}
	d, err := registrykeeper.Client{Registries: h.registries}.ProofDigest(ctx, name, "")
	switch {
	case d != "" && err == nil:
		return checkResult{digest: d, problem: fmt.Sprintf(
			"%s is %s, which is not the image of an author who claims %s; "+
				"push it again with dockchain author claim %[3]s", place, d, name)}
	case err == nil:
		return checkResult{problem: fmt.Sprintf("%s does not exist (404); push it with dockchain author claim %s", place, name)}
	case errors.Is(err, api.ErrRegistryDenied) && ref.Host == "ghcr.io":
		return checkResult{problem: place + " is private or does not exist (denied); new packages are private: " +
			"on GitHub, open the package dockchain, then Package settings, Change visibility"}
	case errors.Is(err, api.ErrRegistryDenied):
		return checkResult{problem: place + " is private or does not exist (denied); make that repository public"}
	}
	return h.unreachableResult(place, err)
}
