package push

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/authorretry"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/p2p/reach"
)

// maxAnswer limits how many bytes of a response's body are read.
const maxAnswer = 128 << 10

// A registry is the connection to the host of one repository.
type registry struct {
	host, repo string // canonical, as in [upstream.Ref.Repository]
	loginHost  string // as the user has spelled it, because credential helpers compare it exactly
	userAgent  string
	transport  http.RoundTripper
	// limited is held by the one request that may be repeated after a 429. Otherwise concurrent requests would use up
	// their retries against each other.
	limited *semaphore.Weighted

	pingLock *semaphore.Weighted
	demand   *login.Demand // the answer to /v2/, once known
}

func newRegistry(repository, userAgent string, transport http.RoundTripper) (*registry, error) {
	ref, err := upstream.ParseRef(repository)
	if err != nil {
		return nil, err
	}
	host, repo, _ := strings.Cut(ref.Repository(), "/")
	return &registry{
		host:      host,
		repo:      repo,
		loginHost: ref.Host,
		userAgent: userAgent,
		transport: transport,
		limited:   semaphore.NewWeighted(1),
		pingLock:  semaphore.NewWeighted(1),
	}, nil
}

// otherRepos returns the paths of those repositories (HOST/REPO) that are in this registry, except for r's own.
func (r *registry) otherRepos(repositories []string) (repos []string) {
	for _, name := range repositories {
		ref, err := upstream.ParseRef(name)
		if err != nil {
			continue // it is only a guess
		}
		host, repo, _ := strings.Cut(ref.Repository(), "/")
		if host == r.host && repo != r.repo && !slices.Contains(repos, repo) {
			repos = append(repos, repo)
		}
	}
	return repos
}

// url returns the URL of a path below the repository.
func (r *registry) url(path string) *url.URL { return r.apiURL(r.repo + "/" + path) }

// apiURL returns the URL of a path below /v2/.
func (r *registry) apiURL(path string) *url.URL {
	u := &url.URL{Scheme: "https", Host: r.host, Path: "/v2/" + path}
	if r.host == "docker.io" {
		u.Host = "registry-1.docker.io"
	}
	return u
}

// ping returns how the registry wants clients to log in. It asks only until it has an answer.
func (r *registry) ping(ctx context.Context) (*login.Demand, error) {
	if err := acquire(ctx, r.pingLock); err != nil {
		return nil, err
	}
	defer r.pingLock.Release(1)
	if r.demand != nil {
		return r.demand, nil
	}
	get := request{method: http.MethodGet, url: r.apiURL(""), want: []int{http.StatusOK, http.StatusUnauthorized}}
	res, err := r.send(ctx, get, "")
	if err == nil {
		err = get.check(res, false)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", get, err)
	}
	r.demand = new(login.DemandOf(res))
	return r.demand, nil
}

// isOwn reports whether u belongs to the registry, and so may get its credentials.
func (r *registry) isOwn(u *url.URL) bool { return login.SameOrigin(u, r.apiURL("")) }

// send sends q once, and follows the redirects that keep its method.
func (r *registry) send(ctx context.Context, q request, authorization string) (*http.Response, error) {
	const maxRedirects = 10
	for range maxRedirects {
		req, err := q.build(ctx)
		if err != nil {
			return nil, err
		}
		if authorization != "" && r.isOwn(q.url) {
			req.Header.Set("Authorization", authorization)
		}
		res, err := r.roundTrip(req, q.timeout())
		if err != nil || !q.follows(res.StatusCode) {
			return res, err
		}
		if q.url, err = locationOf(res); err != nil {
			return nil, err
		}
	}
	return nil, errors.New("the registry redirects too many times")
}

// sendForToken implements [login.Send].
func (r *registry) sendForToken(req *http.Request) (*http.Response, error) {
	return r.roundTrip(req, authorretry.AnswerTimeout)
}

// roundTrip sends req, and reads the response into memory. It fails with errSilent if the server neither takes more of
// the request nor completes its response within timeout.
func (r *registry) roundTrip(req *http.Request, timeout time.Duration) (*http.Response, error) {
	if ip, err := netip.ParseAddr(req.URL.Hostname()); err == nil && reach.Of(ip) != reach.Public && !r.isOwn(req.URL) {
		return nil, errPrivateAddress
	}
	ctx, cancel := context.WithCancelCause(req.Context())
	defer cancel(nil)
	timer := time.AfterFunc(timeout, func() { cancel(fmt.Errorf("%w within %s", errSilent, timeout)) })
	defer timer.Stop()
	var isConnected atomic.Bool
	trace := &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { isConnected.Store(true) }}
	req = req.Clone(httptrace.WithClientTrace(ctx, trace))
	req.Header.Set("User-Agent", r.userAgent)
	if req.ContentLength > 0 {
		req.Body = &watchedBody{ReadCloser: req.Body, timer: timer, timeout: timeout, cancel: cancel}
	}

	var body []byte
	res, err := r.transport.RoundTrip(req)
	if err == nil {
		body, err = io.ReadAll(io.LimitReader(res.Body, maxAnswer))
		_ = res.Body.Close()
	}
	isCutInHandshake := errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET)
	switch {
	case ctx.Err() != nil: // first, because a registry may answer a body that has broken off here
		return nil, context.Cause(ctx)
	case err == nil:
		res.Body = io.NopCloser(bytes.NewReader(body))
		return res, nil
	case isConnected.Load() || isCutInHandshake:
		return nil, fmt.Errorf("%w: %w", errCut, err)
	}
	return nil, err
}

// A watchedBody is a request's body that restarts the request's timer whenever the server takes more.
type watchedBody struct {
	io.ReadCloser
	timer   *time.Timer
	timeout time.Duration
	cancel  context.CancelCauseFunc
}

func (b *watchedBody) Read(p []byte) (int, error) {
	b.timer.Stop() // a slow source is not the server's silence
	defer b.timer.Reset(b.timeout)
	n, err := b.ReadCloser.Read(p)
	if err != nil && err != io.EOF {
		b.cancel(fmt.Errorf("reading the blob: %w", err))
	}
	return n, err
}

// locationOf returns the URL in the Location header of res. Its errors do not show that URL, which may be a secret.
func locationOf(res *http.Response) (*url.URL, error) {
	u, err := res.Location()
	if err != nil {
		return nil, fmt.Errorf("the registry answers %d without a valid Location", res.StatusCode)
	}
	if by := res.Request.URL; login.Upgrade(u, by) {
		u.Scheme, u.Host = by.Scheme, by.Host
	}
	if u.Scheme != "https" {
		return nil, errNoTLS
	}
	return u, nil
}
