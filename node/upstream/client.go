// Package upstream asks third-party registries for manifests and blobs, on behalf of
// clients that pull their images through this node. It speaks the pull side of the
// OCI distribution specification (https://github.com/opencontainers/distribution-spec,
// v1.1) and Docker's token authentication
// (https://distribution.github.io/distribution/spec/auth/token/):
//
//	HEAD /v2/<repo>/manifests/<tag>      what a tag means; registries do not count it
//	GET  /v2/<repo>/manifests/<ref>
//	GET  /v2/<repo>/blobs/<digest>       Range: bytes=<from>-<to>
//
// A registry is asked over HTTPS. On loopback, and where Config.Insecure has it, any
// certificate will do, and after that plain HTTP. It cannot lead this node anywhere: what it redirects to must be as far away as itself
// (a public one never leads to loopback, link-local or private addresses), each host
// is shown what belongs to it alone, and a token server is held to the same rules
// (CVE-2020-15157). Answers are bounded; a registry that falls silent is left.
//
// Nothing here is trusted: whoever asks compares digests.
package upstream

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/opencontainers/go-digest"
	"golang.org/x/time/rate"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/login"
	"github.com/dockchains/dockchain/p2p/reach"
)

// What a registry can answer that a person can act on.
var (
	// ErrNotFound: it has no such image.
	ErrNotFound = errors.New("the registry has no such image")
	// ErrDenied: it wants other credentials, or leads somewhere it may not.
	ErrDenied = login.ErrDenied
	// ErrRateLimited: it was asked too often. RateError says until when.
	ErrRateLimited = errors.New("the registry has a rate limit")
	// ErrUnreachable: it does not answer, or not as a registry.
	ErrUnreachable = errors.New("the registry cannot be reached")
)

// Config is how registries are asked. The zero value is the default.
type Config struct {
	// Insecure are registries, host[:port], or networks, 10.0.0.0/8, that may have any
	// certificate or none at all. Those on loopback may anyway.
	Insecure []string
	// Instead names what is asked in place of registries, host[:port]: a mirror of one's
	// own, [scheme://]host[:port][/path], whose path stands before the repository. What
	// it says is held against digests only.
	Instead map[string]string
	// Logins gives what there is for a repository of a registry, host[:port], the
	// likeliest first; others that it leads to have their own. Nil, and Credentials too:
	// everything is read anonymously.
	Logins func(host, repo string) ([]login.Secret, error)
	// Credentials is Logins for who has one user and password for a registry. The user
	// "<token>" stands before an identity token.
	Credentials func(host string) (user, password string)
	// CertDirs hold certificates as /etc/docker/certs.d does. Default: those of docker,
	// podman and containerd.
	CertDirs []string
	// UserAgent introduces this node.
	UserAgent string
	// PerHost and InAll bound the transfers of blobs under way at once. Default 6
	// and 24.
	PerHost, InAll int
	// BytesPerSecond bounds all of them together. Default 0: no limit.
	BytesPerSecond int64
	// Stall is how long a registry may be silent. Default 30 s.
	Stall time.Duration
	// Now is the clock. Default time.Now.
	Now func() time.Time
	// Transport carries the requests. Default: one that goes no nearer than the
	// registry is.
	Transport http.RoundTripper
}

// Stats count what was asked since the start.
type Stats struct {
	Requests    uint64 // HTTP requests, those for tokens included
	Transfers   uint64 // of blobs, begun
	Bytes       uint64 // of blobs
	RateLimited uint64 // answers
}

// Client asks registries. It is safe for concurrent use.
type Client struct {
	cfg Config
	*sharedState

	mu           sync.Mutex
	hosts        *cache.LRU[endpoint, *hostClient]
	visibility   visibilityCache
	privateAddrs *cache.LRU[string, privateAddrResult] // by host
	// anonymous shows no certificates of this node's.
	anonymous bool
	// distance is that of addresses, and pause waits; tests have others.
	distance func(netip.AddrPort) reach.Distance
	pause    func(context.Context, time.Duration) bool
}

// sharedState is what clients share that ask for one node.
type sharedState struct {
	slots chan struct{}
	limit *rate.Limiter // nil: none

	allowances allowances
	private    sync.Map // by privateKey

	requests, transfers, bytes, rateLimited atomic.Uint64
}

// maxHosts bounds the registries remembered.
const maxHosts = 256

// New makes a client.
func New(cfg Config) *Client {
	if cfg.PerHost <= 0 {
		cfg.PerHost = 6
	}
	if cfg.InAll <= 0 {
		cfg.InAll = 24
	}
	if cfg.Stall <= 0 {
		cfg.Stall = 30 * time.Second
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.CertDirs == nil {
		cfg.CertDirs = certDirs()
	}
	c := newSharingClient(cfg, &sharedState{
		slots:      make(chan struct{}, cfg.InAll),
		allowances: allowances{byKey: cache.New[allowanceKey, Allowance](maxAllowances)},
	})
	if cfg.BytesPerSecond > 0 {
		c.limit = rate.NewLimiter(rate.Limit(cfg.BytesPerSecond), int(max(cfg.BytesPerSecond/4, 64<<10)))
	}
	return c
}

// newSharingClient returns a Client with empty caches that uses the counters and limits in shared.
func newSharingClient(cfg Config, shared *sharedState) *Client {
	return &Client{
		cfg:          cfg,
		sharedState:  shared,
		hosts:        cache.New[endpoint, *hostClient](maxHosts),
		visibility:   visibilityCache{entries: cache.New[string, visibilityEntry](maxVisibilityEntries)},
		privateAddrs: cache.New[string, privateAddrResult](maxHosts),
		distance:     distanceOf,
		pause:        retry.Sleep,
	}
}

// withConfig returns a Client with another configuration that shares c's counters and limits.
func (c *Client) withConfig(cfg Config) *Client {
	other := newSharingClient(cfg, c.sharedState)
	other.distance, other.pause = c.distance, c.pause
	return other
}

func distanceOf(ap netip.AddrPort) reach.Distance { return reach.Of(ap.Addr()) }

// Insecurely is a client to which one more registry, host[:port], is insecure, and which
// reads anonymously if it is to. They share their counters and limits; each is closed by
// itself.
func (c *Client) Insecurely(host string, anonymously bool) *Client {
	cfg := c.cfg
	if anonymously {
		cfg.Logins, cfg.Credentials = nil, nil
	}
	cfg.Insecure = append(slices.Clip(cfg.Insecure), host)
	return c.withConfig(cfg)
}

// Stats gives the counters.
func (c *Client) Stats() Stats {
	return Stats{c.requests.Load(), c.transfers.Load(), c.bytes.Load(), c.rateLimited.Load()}
}

// Close drops idle connections.
func (c *Client) Close() error {
	c.visibility.close()
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range c.hosts.All() {
		s.close()
	}
	return nil
}

// hostClient returns the client for the registry at p, creating it if needed.
func (c *Client) hostClient(p endpoint) *hostClient {
	p.base, p.prefix = "", ""
	c.mu.Lock()
	defer c.mu.Unlock()
	s, ok := c.hosts.Get(p)
	if !ok {
		s = newHostClient(c, p.scheme, p.host)
		c.hosts.Set(p, s)
	}
	return s
}

// drop removes s from the cache, so that the next request probes its registry again.
func (c *Client) drop(s *hostClient) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for p, other := range c.hosts.All() {
		if other == s {
			c.hosts.Delete(p)
		}
	}
}

var acceptedTypes = []string{
	"application/vnd.oci.image.index.v1+json", "application/vnd.oci.image.manifest.v1+json",
	image.MediaTypeDockerList, image.MediaTypeDockerManifest,
}

var acceptAll = http.Header{"Accept": {strings.Join(acceptedTypes, ", ") + ", */*"}}

// Head asks what a tag or digest means. The digest is what the registry says; some do
// not say it, and some refuse the question: then it is "", and Manifest tells.
func (c *Client) Head(ctx context.Context, ref Ref) (digest.Digest, error) {
	res, err := c.do(ctx, http.MethodHead, ref, "manifests", ref.reference(), acceptAll)
	var said *statusError
	if errors.As(err, &said) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	res.Body.Close()
	d := digest.Digest(res.Header.Get("Docker-Content-Digest"))
	if image.CheckDigest(d) != nil {
		return "", nil
	}
	return d, nil
}

// Manifest gets the document that a tag or digest means. Its digest is that of the
// bytes; where one was asked for, it is that one.
func (c *Client) Manifest(ctx context.Context, ref Ref) (image.Descriptor, []byte, error) {
	res, err := c.do(ctx, http.MethodGet, ref, "manifests", ref.reference(), acceptAll)
	if err != nil {
		return image.Descriptor{}, nil, err
	}
	defer res.Body.Close()
	if err := webPage(res); err != nil {
		return image.Descriptor{}, nil, err
	}
	b, err := io.ReadAll(io.LimitReader(res.Body, image.MaxManifest+1))
	if err != nil {
		return image.Descriptor{}, nil, fmt.Errorf("%w: reading a manifest: %w", ErrUnreachable, err)
	}
	if len(b) > image.MaxManifest {
		return image.Descriptor{}, nil, fmt.Errorf("%w: %w: a manifest of more than %d bytes", ErrUnreachable, image.ErrTooLarge, image.MaxManifest)
	}
	said, alg := digest.Digest(res.Header.Get("Docker-Content-Digest")), digest.SHA256
	want := ref.Digest
	if want == "" && image.CheckDigest(said) == nil {
		want = said
	}
	if want != "" {
		alg = want.Algorithm()
	}
	d := image.Descriptor{Digest: alg.FromBytes(b), Size: int64(len(b))}
	if want != "" && d.Digest != want {
		return image.Descriptor{}, nil, fmt.Errorf("%w: it sent %s instead of %s", ErrUnreachable, d.Digest, want)
	}
	mediaType := typeOf(res)
	if !slices.Contains(acceptedTypes, mediaType) {
		mediaType = "" // some say octet-stream; then the bytes decide
	}
	doc, err := image.Parse(mediaType, b)
	if err != nil {
		return image.Descriptor{}, nil, fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	d.MediaType = doc.MediaType
	return d, b, nil
}

// typeOf is a media type without parameters, as charset.
func typeOf(res *http.Response) string {
	mediaType, _, _ := strings.Cut(res.Header.Get("Content-Type"), ";")
	return strings.ToLower(strings.TrimSpace(mediaType))
}

// webPage tells of who answers everything with a page.
func webPage(res *http.Response) error {
	if typeOf(res) != "text/html" {
		return nil
	}
	return fmt.Errorf("%w: %s answers with a web page: it is not a registry, or this network requires a login in a browser first", ErrUnreachable, res.Request.URL.Host)
}

// Blob opens the bytes [from, to) of a blob. Reading may end early, with any error;
// then the rest can be asked for. It counts as a transfer until it is closed.
func (c *Client) Blob(ctx context.Context, ref Ref, d digest.Digest, from, to int64) (io.ReadCloser, error) {
	p, _, err := c.endpointOf(ref)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	s := c.hostClient(p)
	if err := acquireSlot(ctx, s.transfers); err != nil {
		return nil, err
	}
	if err := acquireSlot(ctx, c.slots); err != nil {
		<-s.transfers
		return nil, err
	}
	leave := func() { <-c.slots; <-s.transfers }
	res, err := c.requestBlob(ctx, ref, d, from, to)
	if err != nil {
		leave()
		return nil, err
	}
	c.transfers.Add(1)
	b := &blobBody{ctx: ctx, c: c, ReadCloser: res.Body, left: to - from, release: sync.OnceFunc(leave)}
	if err := b.seekTo(res, from); err != nil {
		return nil, errors.Join(err, b.Close())
	}
	return b, nil
}

// requestBlob asks for a part, and for the whole where a registry has no parts.
func (c *Client) requestBlob(ctx context.Context, ref Ref, d digest.Digest, from, to int64) (*http.Response, error) {
	part := http.Header{"Range": {fmt.Sprintf("bytes=%d-%d", from, to-1)}}
	res, err := c.do(ctx, http.MethodGet, ref, "blobs", d.String(), part)
	var said *statusError
	if errors.As(err, &said) {
		switch said.code {
		case http.StatusBadRequest, http.StatusRequestedRangeNotSatisfiable, http.StatusNotImplemented:
			return c.do(ctx, http.MethodGet, ref, "blobs", d.String(), http.Header{})
		}
	}
	return res, err
}

func acquireSlot(ctx context.Context, slots chan struct{}) error {
	select {
	case slots <- struct{}{}:
		return nil
	default:
	}
	defer markQueued(ctx)()
	select {
	case slots <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// blobBody is a part of a blob on its way.
type blobBody struct {
	io.ReadCloser
	ctx     context.Context
	c       *Client
	left    int64
	release func()
}

// seekTo checks that what comes begins at a byte, or skips to it.
func (b *blobBody) seekTo(res *http.Response, from int64) error {
	if err := webPage(res); err != nil {
		return err
	}
	switch res.StatusCode {
	case http.StatusPartialContent:
		if at, ok := rangeStart(res.Header.Get("Content-Range")); !ok || at != from {
			return fmt.Errorf("%w: it sent another part of a blob than requested", ErrUnreachable)
		}
		return nil
	case http.StatusOK: // it knows no ranges
		_, err := io.CopyN(io.Discard, b.ReadCloser, from)
		return err
	}
	return fmt.Errorf("%w: it answers %s when asked for a blob", ErrUnreachable, res.Status)
}

// rangeStart reads the first byte's place out of "bytes 5-9/10".
func rangeStart(s string) (int64, bool) {
	rest, ok := strings.CutPrefix(s, "bytes ")
	first, _, dash := strings.Cut(rest, "-")
	n, err := strconv.ParseInt(first, 10, 64)
	return n, ok && dash && err == nil && n >= 0
}

func (b *blobBody) Read(p []byte) (int, error) {
	if b.left <= 0 {
		return 0, io.EOF
	}
	p = p[:min(int64(len(p)), b.left)]
	if l := b.c.limit; l != nil && len(p) > 0 {
		p = p[:min(len(p), l.Burst())]
		if err := l.WaitN(b.ctx, len(p)); err != nil {
			return 0, err
		}
	}
	n, err := b.ReadCloser.Read(p)
	b.left -= int64(n)
	b.c.bytes.Add(uint64(n))
	if err == io.EOF && b.left > 0 {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}

func (b *blobBody) Close() error {
	defer b.release()
	return b.ReadCloser.Close()
}
