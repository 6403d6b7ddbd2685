package upstream

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/node/internal/login"
)

const (
	// visibilityTTL is how long it counts what a registry gives to anybody.
	visibilityTTL = time.Hour
	// unknownVisibilityTTL is how long it is not asked again that could not tell.
	unknownVisibilityTTL = 15 * time.Second
	// visibilityTimeout bounds the question.
	visibilityTimeout = 15 * time.Second
	// maxVisibilityEntries bounds the answers remembered.
	maxVisibilityEntries = 4000
)

type anonymousKey struct{}

// Anonymously has registries asked without logins and certificates.
func Anonymously(ctx context.Context) context.Context {
	return context.WithValue(ctx, anonymousKey{}, true)
}

// visibilityCache is what registries give to anybody, as far as they were asked. Passwords are shown
// for public images too, so that only who asks without one can tell.
type visibilityCache struct {
	entries *cache.LRU[string, visibilityEntry]

	mu        sync.Mutex
	anonymous *Client // has no logins; nil: nobody was asked yet
}

type visibilityEntry struct {
	public bool
	err    error // nil: it is known
	until  time.Time
}

// IsOpen reports whether a registry gives a manifest to anybody, and with it the repository. It
// is asked without what docker login left, at most once an hour. An error says that it cannot
// tell now, or, ErrNotFound, that it does not say so of this manifest.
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
	case errors.Is(err, ErrNotFound): // it says nothing of other images there
		about, a.err = ref.String(), err
	case err != nil && !errors.Is(err, ErrDenied):
		a.err, a.until = fmt.Errorf("asking without a login: %w", err), now.Add(unknownVisibilityTTL)
	}
	c.visibility.entries.Set(about, a)
	return a.public, a.err
}

// HasLogin reports whether a registry may be shown who asks for a repository. What it gives
// without that it gives to anybody.
func (c *Client) HasLogin(ref Ref) bool {
	p, _, err := c.endpointOf(ref)
	if err != nil || c.IsPrivate(ref) {
		return true
	}
	s := c.hostClient(p)
	logins, err := s.keys.Logins(&url.URL{Scheme: "https", Host: p.host, Path: p.base + "/v2/" + p.prefix + ref.path() + "/manifests/"})
	return len(logins) > 0 || err != nil || len(s.direct.TLSClientConfig.Certificates) > 0
}

// canRead asks for a manifest. Docker Hub counts what is asked by GET, and some registries
// know nothing else.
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
	var said *statusError
	var token *login.TokenError
	if !errors.As(err, &said) || errors.As(err, &token) || errors.Is(err, ErrDenied) || errors.Is(err, ErrNotFound) {
		return false
	}
	return said.code < http.StatusInternalServerError || said.code == http.StatusNotImplemented
}

// anonymousClient is a client without logins and certificates of its own.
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
		_ = o.anonymous.Close() // it has idle connections only
	}
}

func (o *visibilityCache) find(about string, now time.Time) (visibilityEntry, bool) {
	a, ok := o.entries.Get(about)
	return a, ok && now.Before(a.until)
}
