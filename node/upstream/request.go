package upstream

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strconv"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/response"
)

const maxRedirects = 5

// errInvalidURL omits the URL, which may have a signature.
var errInvalidURL = errors.New("invalid URL or redirect location")

// request is one logical registry request, including its retries and redirects.
type request struct {
	*hostClient
	ctx      context.Context
	to       endpoint
	client   *login.Client // whose credentials to send; nil for the node's
	isFresh  bool          // cached tokens are ignored
	policy   policy
	method   string
	path     string // URL path and query
	header   http.Header
	scope    string // bearer token scope
	limitKey limitKey
	// byDigest is set for content-addressed requests, whose responses can be verified regardless of their source.
	byDigest bool
	// publicCheck is as in [apiCall].
	publicCheck digest.Digest
	sent        login.Sent

	// These describe the last HTTP request.
	lastHost      string
	isAskingToken bool

	ranged  *rangeCall      // nil except in BlobRange
	storage *storageAddress // if set, it is asked instead of the registry
}

// doAt sends call for a repository to endpoint p. It authenticates, follows redirects, and converts error statuses to
// errors.
func (c *Client) doAt(ctx context.Context, p endpoint, repo string, call apiCall) (*http.Response, error) {
	if h := p.settings(); !h.Pull || (!h.Resolve && !call.byDigest()) {
		return nil, fmt.Errorf("%w: the capabilities of %s in hosts.toml exclude this request", api.ErrRegistryUnreachable, p.host)
	}
	isPull := call.method == http.MethodGet && call.kind == "manifests"
	if isPull && c.identity.Uncounted && c.countsPulls(p) {
		return nil, fmt.Errorf("not asking %s: %w", p.host, errCounted)
	}
	v := &request{
		hostClient:  c.hostClient(p),
		ctx:         ctx,
		to:          p,
		method:      call.method,
		path:        p.path(repo, call.kind, call.what),
		header:      call.header,
		scope:       p.pullScope(repo),
		client:      call.client,
		isFresh:     c.identity.Fresh,
		policy:      c.policy,
		limitKey:    limitKey{call.method + " " + call.kind, p.prefix + repo},
		byDigest:    call.byDigest(),
		ranged:      call.ranged,
		publicCheck: call.publicCheck,
	}
	res, err := v.doWithRetry()
	if err == nil && v.isForManifest() && res.Header.Get("RateLimit-Limit") != "" {
		c.announcedAt.Set(p.host, c.cfg.Now())
	}
	if err == nil {
		err = errorFromResponse(res)
	}
	if err == nil && p.optional && webPage(res) != nil {
		err = &response.Error{Err: webPage(res), Status: res.StatusCode, Form: response.Page}
	}
	if e, ok := errors.AsType[*response.Error](err); ok && e.Status == http.StatusNotFound && v.client == nil {
		e.LoginRejected = v.keys.WasRejected(v.url(v.schemes()[0]), v.scope)
	}
	if errors.Is(err, api.ErrRegistryRateLimited) && c.identity.Client.Repository() != "" && !p.optional {
		v.learnChallenge() // the client's own login may have a higher limit
	}
	if err != nil {
		discard(res)
		return nil, unreachable(ctx, fmt.Errorf("asking %s: %w", v.host, v.withHost(v.withCertHint(v.tokenError(err)))))
	}
	c.trace.Add(v.sent | c.via(p))
	return res, nil
}

// withHost adds the server that has failed to err.
func (v *request) withHost(err error) error {
	isStorage := v.lastHost != v.host && v.lastHost != "" && v.isForBlob() && !v.isAskingToken
	return &response.HostError{Host: cmp.Or(v.lastHost, v.host), IsStorage: isStorage, Err: err}
}

func unreachable(ctx context.Context, err error) error {
	for _, known := range []error{api.ErrRegistryDenied, api.ErrRegistryNotFound, api.ErrRegistryRateLimited, api.ErrRegistryUnreachable} {
		if errors.Is(err, known) {
			return err
		}
	}
	if ctx.Err() != nil {
		return err
	}
	return fmt.Errorf("%w: %w", api.ErrRegistryUnreachable, err)
}

func (v *request) isForManifest() bool { return strings.HasSuffix(v.limitKey.kind, "manifests") }

func (v *request) isForBlob() bool { return strings.HasSuffix(v.limitKey.kind, "blobs") }

func isDial(err error) bool {
	var oe *net.OpError
	return errors.As(err, &oe) && (oe.Op == "dial" || oe.Op == "proxyconnect")
}

func (v *request) url(scheme string) *url.URL {
	path, query, _ := strings.Cut(v.path, "?")
	return &url.URL{Scheme: scheme, Host: v.host, Path: path, RawQuery: query}
}

// schemes returns the URL schemes to try, most likely first. Like docker, podman and containerd, it starts with HTTPS
// even on loopback.
func (s *hostClient) schemes() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.scheme != "":
		return []string{s.scheme}
	case !s.allowHTTP:
		return []string{"https"}
	case s.lastScheme == "http":
		return []string{"http", "https"}
	}
	return []string{"https", "http"}
}

func (s *hostClient) setScheme(scheme string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lastScheme = scheme
}

// trySchemes sends the request with the preferred scheme, and falls back to the other if the server does not seem to
// support the first.
func (v *request) trySchemes() (*http.Response, error) {
	if v.storage != nil {
		return v.send(v.storage.scheme)
	}
	schemes := v.schemes()
	res, err := v.send(schemes[0])
	if len(schemes) == 1 || !v.isWrongScheme(schemes[0], res, err) {
		if err == nil {
			v.setScheme(schemes[0])
		}
		return res, err
	}
	other, otherErr := v.send(schemes[1])
	var notTLS tls.RecordHeaderError // the server responded, but not with TLS
	if !errors.As(err, &notTLS) && v.isWrongScheme(schemes[1], other, otherErr) {
		discard(other)
		return res, err
	}
	discard(res)
	if otherErr == nil {
		v.setScheme(schemes[1])
	}
	return other, otherErr
}

// isWrongScheme reports whether a result suggests that the server expects HTTP instead of HTTPS, or the reverse.
func (v *request) isWrongScheme(scheme string, res *http.Response, err error) bool {
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	_, hasAnswered := errors.AsType[*bodyError](err)
	switch {
	case v.ctx.Err() != nil, untrusted, hasAnswered, errors.Is(err, api.ErrRegistryDenied):
		return false
	case err != nil:
		var te *login.TokenError
		_, port, _ := net.SplitHostPort(v.host)
		return !errors.As(err, &te) && (!isDial(err) || port == "") // without an explicit port, the other scheme dials another port
	}
	return scheme == "http" && res.StatusCode == http.StatusBadRequest
}

// send sends the request and follows redirects. Each host receives only its own credentials.
func (v *request) send(scheme string) (*http.Response, error) {
	u := v.url(scheme)
	if v.storage != nil {
		u = v.storage.url
	}
	untimed := func(req *http.Request) (*http.Response, error) { return v.roundTrip(scheme, req) }
	timed := func(req *http.Request) (*http.Response, error) { return v.timeouts().roundTrip(req, untimed) }
	hedged := func(req *http.Request) (*http.Response, error) {
		v.lastHost, v.isAskingToken = req.URL.Host, req.URL.Host != u.Host
		res, err := v.hedge(req, timed)
		if err == nil && v.ranged != nil && res.StatusCode == http.StatusUnauthorized && !login.SameOrigin(u, v.url(scheme)) {
			v.ranged.isStorageLocked = true
		}
		return res, err
	}
	for redirects := range maxRedirects {
		req, err := http.NewRequestWithContext(v.ctx, v.method, u.String(), nil)
		if err != nil {
			return nil, errInvalidURL
		}
		req.Header = v.header.Clone()
		if v.c.cfg.UserAgent != "" {
			req.Header.Set("User-Agent", v.c.cfg.UserAgent)
		}
		res, err := v.sendAuthorized(req, login.SameOrigin(u, v.url(scheme)), hedged)
		if err != nil {
			return nil, err
		}
		if redirects > 0 && v.sent != 0 && login.SameOrigin(u, v.url(scheme)) {
			v.sent |= login.SentRedirected
		}
		switch res.StatusCode {
		case http.StatusMovedPermanently, http.StatusFound, http.StatusSeeOther, http.StatusTemporaryRedirect, http.StatusPermanentRedirect:
		default:
			if v.ranged != nil {
				v.ranged.target = nil
				if redirects > 0 {
					v.ranged.target = &storageAddress{url: u, scheme: scheme, request: *v}
				}
			}
			return res, nil
		}
		next, err := u.Parse(res.Header.Get("Location"))
		discard(res)
		if err != nil {
			return nil, errInvalidURL
		}
		if redirects == 0 && v.endsPublicCheck(next) {
			return &http.Response{StatusCode: http.StatusNoContent, Body: http.NoBody, Request: req}, nil
		}
		if login.Upgrade(next, u) {
			next.Scheme, next.Host = u.Scheme, u.Host
		}
		u = next
	}
	return nil, fmt.Errorf("more than %d redirects", maxRedirects)
}

func (v *request) roundTrip(scheme string, req *http.Request) (*http.Response, error) {
	v.c.requests.Add(1)
	u, kind := req.URL, smallBody
	if v.ranged != nil {
		kind = v.ranged.kind
	}
	// Content requested by digest is verified, so it may come from a storage backend without TLS.
	clear := u.Scheme == "http" && (scheme == "http" || (v.byDigest && req.Header.Get("Authorization") == ""))
	switch {
	case v.c.cfg.Transport != nil:
		return v.c.cfg.Transport.RoundTrip(req)
	case login.SameOrigin(u, v.url(scheme)):
		return v.direct.send(v.withEndpointHeader(req), kind)
	case u.User != nil:
		return nil, fmt.Errorf("%w: it redirects to a URL with credentials", api.ErrRegistryDenied)
	case u.Scheme != "https" && !clear:
		return nil, fmt.Errorf("%w: it redirects from https to %.10q", api.ErrRegistryDenied, u.Scheme)
	}
	if a, err := netip.ParseAddr(u.Hostname()); err == nil {
		port, _ := strconv.ParseUint(u.Port(), 10, 16)
		if err := v.guard.checkTarget(u.Hostname(), netip.AddrPortFrom(a, uint16(port))); err != nil {
			return nil, err
		}
	}
	// Host names are checked when they are dialled. A proxy resolves them itself, and has its own rules.
	if v.c.isInsecure(u.Host) {
		return v.insecure.send(req, kind)
	}
	return v.redirected.send(req, kind)
}

func (v *request) timeouts() timeouts {
	t := v.c.cfg.timeouts()
	if stall := v.policy.stall; stall > 0 {
		t = timeouts{firstByte: stall, idle: stall, isFixed: true}
	}
	if v.to.optional {
		t.firstByte = min(t.firstByte, mirrorTimeout)
	}
	return t
}

// withEndpointHeader adds the headers from hosts.toml that req lacks. They may be credentials, so anonymous requests
// get none.
func (v *request) withEndpointHeader(req *http.Request) *http.Request {
	if v.to.entry == nil {
		return req
	}
	req = req.Clone(req.Context())
	if v.to.ns != "" {
		req.Header.Set(forwardedHeader, "1")
	}
	for name, values := range v.to.entry.Header {
		if !v.c.anonymous && req.Header[name] == nil {
			req.Header[name] = values
		}
	}
	return req
}
