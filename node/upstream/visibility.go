package upstream

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/response"
)

const (
	// visibilityTTL is how long IsOpen caches whether a repository is public.
	visibilityTTL = time.Hour
	// unknownVisibilityTTL is how long IsOpen caches a failed check.
	unknownVisibilityTTL = 15 * time.Second
	// visibilityTimeout limits the anonymous request that IsOpen sends.
	visibilityTimeout = 15 * time.Second
	// maxVisibilityEntries limits the cached results of IsOpen.
	maxVisibilityEntries = 4000
)

// visibilityCache caches which repositories are public. Normal requests send credentials even for public images, so
// finding out takes a separate anonymous request.
type visibilityCache struct {
	entries *lru.LRU[string, visibilityEntry]

	mu        sync.Mutex
	anonymous *Client // a Client without credentials, created on first use
}

type visibilityEntry struct {
	public bool
	err    error // set if the check was inconclusive
	until  time.Time
}

// IsOpen reports whether ref's manifest, and by extension its repository, is readable without a login. It caches the
// result for an hour. api.ErrRegistryNotFound means that this manifest is not visible anonymously. Any other error
// means that the check failed.
func (c *Client) IsOpen(ctx context.Context, ref Ref) (bool, error) {
	now := c.cfg.Now()
	for _, about := range []string{ref.Repository(), ref.String()} {
		if a, ok := c.visibility.find(about, now); ok {
			return a.public, a.err
		}
	}
	asking, cancel := context.WithTimeout(ctx, visibilityTimeout)
	defer cancel()
	err := c.anonymousClient().canRead(asking, ref)
	if ctx.Err() != nil {
		return false, context.Cause(ctx)
	}
	about, a := ref.Repository(), visibilityEntry{public: err == nil, until: now.Add(visibilityTTL)}
	switch {
	case errors.Is(err, api.ErrRegistryNotFound): // applies to this image, not to the repository
		about, a.err = ref.String(), err
	case err != nil && !IsAccessDenied(err):
		a.err, a.until = fmt.Errorf("asking without a login: %w", err), now.Add(unknownVisibilityTTL)
	}
	c.visibility.entries.Set(about, a)
	return a.public, a.err
}

// HasLogin reports whether requests for ref may be authenticated: by a login, a client certificate or a header from
// hosts.toml. The target of a redirect may have a login of its own.
func (c *Client) HasLogin(ref Ref) bool {
	r, err := c.routeOf(ref)
	if err != nil || c.IsPrivate(ref) {
		return true
	}
	return slices.ContainsFunc(r.reachable(ref), func(p endpoint) bool {
		s := c.hostClient(p)
		logins, err := s.keys.Logins(&url.URL{Scheme: "https", Host: p.host, Path: p.path(ref.path(), "manifests", "")})
		return len(logins) > 0 || err != nil || s.hasFixedCredentials(p)
	})
}

// canRead checks access to a manifest. It uses HEAD, because Docker Hub counts GETs, and falls back to GET if the
// registry does not support HEAD.
func (c *Client) canRead(ctx context.Context, ref Ref) error {
	res, err := c.do(ctx, http.MethodHead, ref, "manifests", ref.reference(), acceptAll)
	if refusesHead(err) {
		res, err = c.do(ctx, http.MethodGet, ref, "manifests", ref.reference(), acceptAll)
	}
	if err != nil {
		return err
	}
	defer discard(res)
	return webPage(res)
}

func refusesHead(err error) bool {
	var statusErr *response.Error
	var token *login.TokenError
	if !errors.As(err, &statusErr) || errors.As(err, &token) || errors.Is(err, api.ErrRegistryDenied) || errors.Is(err, api.ErrRegistryNotFound) {
		return false
	}
	return statusErr.Status < http.StatusInternalServerError || statusErr.Status == http.StatusNotImplemented
}

// anonymousClient returns a variant of c without logins or client certificates, creating it on first use.
func (c *Client) anonymousClient() *Client {
	c.visibility.mu.Lock()
	defer c.visibility.mu.Unlock()
	if c.visibility.anonymous == nil {
		cfg := c.cfg
		cfg.Logins, cfg.Credentials = nil, nil
		client := c.withConfig(cfg)
		client.anonymous = true
		c.visibility.anonymous = client
	}
	return c.visibility.anonymous
}

func (o *visibilityCache) close() {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.anonymous != nil {
		_ = o.anonymous.Close() // only closes idle connections
	}
}

func (o *visibilityCache) find(about string, now time.Time) (visibilityEntry, bool) {
	a, ok := o.entries.Get(about)
	return a, ok && now.Before(a.until)
}
