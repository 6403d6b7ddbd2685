package upstream

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/dockchains/dockchain/node/internal/login"
)

const (
	// openFor is how long it counts what a registry gives to anybody.
	openFor = time.Hour
	// unsureFor is how long it is not asked again that could not tell.
	unsureFor = 15 * time.Second
	// openWithin bounds the question.
	openWithin = 15 * time.Second
	// maxOpen bounds the answers remembered.
	maxOpen = 4000
)

type anonymousKey struct{}

// Anonymously has registries asked without logins and certificates.
func Anonymously(ctx context.Context) context.Context {
	return context.WithValue(ctx, anonymousKey{}, true)
}

// openness is what registries give to anybody, as far as they were asked. Passwords are shown
// for public images too, so that only who asks without one can tell.
type openness struct {
	mu       sync.Mutex
	stranger *Client // has no logins; nil: nobody was asked yet
	answers  map[string]openAnswer
}

type openAnswer struct {
	open  bool
	err   error // nil: it is known
	until time.Time
}

// IsOpen reports whether a registry gives a manifest to anybody, and with it the repository. It
// is asked without what docker login left, at most once an hour. An error says that it cannot
// tell now, or, ErrNotFound, that it does not say so of this manifest.
func (c *Client) IsOpen(ctx context.Context, ref Ref) (bool, error) {
	now := c.cfg.Now()
	for _, about := range []string{ref.Repository(), ref.String()} {
		if a, ok := c.open.find(about, now); ok {
			return a.open, a.err
		}
	}
	asking, cancel := context.WithTimeout(ctx, openWithin)
	defer cancel()
	err := c.asStranger().canRead(asking, ref)
	if ctx.Err() != nil {
		return false, context.Cause(ctx)
	}
	about, a := ref.Repository(), openAnswer{open: err == nil, until: now.Add(openFor)}
	switch {
	case errors.Is(err, ErrNotFound): // it says nothing of other images there
		about, a.err = ref.String(), err
	case err != nil && !errors.Is(err, ErrDenied):
		a.err, a.until = fmt.Errorf("asking without a login: %w", err), now.Add(unsureFor)
	}
	c.open.note(about, a)
	return a.open, a.err
}

// HasLogin reports whether a registry may be shown who asks for a repository. What it gives
// without that it gives to anybody.
func (c *Client) HasLogin(ref Ref) bool {
	p, _, err := c.placeOf(ref)
	if err != nil || c.IsPrivate(ref) {
		return true
	}
	s := c.site(p)
	logins, err := s.keys.Logins(&url.URL{Scheme: "https", Host: p.host, Path: p.base + "/v2/" + p.prefix + ref.path() + "/manifests/"})
	return len(logins) > 0 || err != nil || len(s.own.TLSClientConfig.Certificates) > 0
}

// canRead asks for a manifest. Docker Hub counts what is asked by GET, and some registries
// know nothing else.
func (c *Client) canRead(ctx context.Context, ref Ref) error {
	res, err := c.ask(ctx, http.MethodHead, ref, "manifests", ref.reference(), acceptAll)
	if refusesHead(err) {
		res, err = c.ask(ctx, http.MethodGet, ref, "manifests", ref.reference(), acceptAll)
	}
	if err != nil {
		return err
	}
	defer discard(res)
	return webPage(res)
}

func refusesHead(err error) bool {
	var said *answerError
	var token *login.TokenError
	if !errors.As(err, &said) || errors.As(err, &token) || errors.Is(err, ErrDenied) || errors.Is(err, ErrNotFound) {
		return false
	}
	return said.code < http.StatusInternalServerError || said.code == http.StatusNotImplemented
}

// asStranger is a client without logins and certificates of its own.
func (c *Client) asStranger() *Client {
	c.open.mu.Lock()
	defer c.open.mu.Unlock()
	if c.open.stranger == nil {
		cfg := c.cfg
		cfg.Logins, cfg.Credentials = nil, nil
		c.open.stranger = &Client{cfg: cfg, common: c.common, stranger: true, sites: map[place]*site{}, distance: c.distance, pause: c.pause}
	}
	return c.open.stranger
}

func (o *openness) close() {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.stranger != nil {
		_ = o.stranger.Close() // it has idle connections only
	}
}

func (o *openness) find(about string, now time.Time) (openAnswer, bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	a, ok := o.answers[about]
	return a, ok && now.Before(a.until)
}

func (o *openness) note(about string, a openAnswer) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.answers == nil || len(o.answers) >= maxOpen {
		o.answers = map[string]openAnswer{}
	}
	o.answers[about] = a
}
