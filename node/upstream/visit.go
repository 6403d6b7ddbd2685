package upstream

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/dockchains/dockchain/node/internal/login"
)

const (
	maxRedirects = 5
	// maxTries is how often a registry is asked for a manifest that stumbles over it.
	maxTries = 3
)

// visit is one question to a registry.
type visit struct {
	*site
	ctx    context.Context
	method string
	path   string // of the URL, with its query
	header http.Header
	scope  string // of tokens
	about  subject
	// pinned says that a digest is asked for: then it does not matter who answers.
	pinned bool
}

// ask makes a request of the registry that answers for a name. Mirrors may have Docker
// Hub's own images without its library/.
func (c *Client) ask(ctx context.Context, method string, ref Ref, kind, what string, header http.Header) (*http.Response, error) {
	if ctx.Value(anonymousKey{}) != nil && !c.stranger {
		c = c.asStranger()
	}
	p, mirrored, err := c.placeOf(ref)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	res, err := c.askAt(ctx, p, ref.path(), method, kind, what, header)
	if !mirrored {
		registry, _, _ := strings.Cut(ref.Repository(), "/")
		c.allowances.note(allowed{registry, c.stranger}, res, err, c.cfg.Now())
	}
	if bare, is := strings.CutPrefix(ref.path(), hubLibrary); is && mirrored && ref.isHub() && errors.Is(err, ErrNotFound) {
		if other, otherErr := c.askAt(ctx, p, bare, method, kind, what, header); otherErr == nil {
			return c.heedPrivate(ref, other, nil)
		}
	}
	return c.heedPrivate(ref, res, err)
}

// askAt makes a request at a place, with whatever it wants to be shown, and goes where it
// leads.
func (c *Client) askAt(ctx context.Context, p place, repo, method, kind, what string, header http.Header) (*http.Response, error) {
	repo = p.prefix + repo
	v := &visit{
		site: c.site(p), ctx: ctx, method: method, path: p.base + "/v2/" + repo + "/" + kind + "/" + what, header: header,
		scope: "repository:" + repo + ":pull", about: subject{method + " " + kind, repo}, pinned: kind != "referrers" && strings.Contains(what, ":"),
	}
	res, err := v.answer()
	if err == nil {
		err = refusal(res)
	}
	if err != nil {
		discard(res)
		return nil, unreachable(ctx, fmt.Errorf("asking %s: %w", v.host, v.advise(v.explain(err))))
	}
	return res, nil
}

func unreachable(ctx context.Context, err error) error {
	for _, known := range []error{ErrDenied, ErrNotFound, ErrRateLimited, ErrUnreachable} {
		if errors.Is(err, known) {
			return err
		}
	}
	if ctx.Err() != nil {
		return err
	}
	return fmt.Errorf("%w: %w", ErrUnreachable, err)
}

// answer asks until the registry says something that counts: a short limit is waited
// out, and one who stumbles is asked again, unless that is to be had Promptly.
func (v *visit) answer() (*http.Response, error) {
	deadline := v.c.cfg.Now().Add(patience)
	if isPrompt(v.ctx) {
		deadline = v.c.cfg.Now()
	}
	for tries := 1; ; tries++ {
		if err := v.turn(deadline); err != nil {
			return nil, err
		}
		res, err := v.knock()
		said := res
		var te *login.TokenError
		if errors.As(err, &te) {
			said = te.Response
		}
		if said != nil {
			if x, is := limited(said, v.c.cfg.Now()); is {
				if !x.Busy {
					v.c.rateLimited.Add(1)
				}
				logins, _ := v.keys.Logins(v.url(v.schemes()[0]))
				v.limits.note(v.about, limit{x, logins})
				discard(res)
				continue
			}
		}
		if tries >= maxTries || isPrompt(v.ctx) || !v.stumbles(said, err) {
			return res, err
		}
		discard(res)
		if err := v.c.pause(v.ctx, time.Duration(tries*tries)*200*time.Millisecond); err != nil {
			return nil, err
		}
	}
}

// stumbles tells whether the same question may have an answer the next time. Layers are
// asked for again by who reads them, from where they broke off.
func (v *visit) stumbles(res *http.Response, err error) bool {
	if v.method != http.MethodGet || !strings.HasSuffix(v.about.what, "manifests") || v.ctx.Err() != nil {
		return false
	}
	if res == nil {
		return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET)
	}
	return res.StatusCode >= http.StatusInternalServerError && res.StatusCode != http.StatusNotImplemented
}

func isDial(err error) bool {
	var oe *net.OpError
	return errors.As(err, &oe) && oe.Op == "dial"
}

func (v *visit) url(scheme string) *url.URL {
	path, query, _ := strings.Cut(v.path, "?")
	return &url.URL{Scheme: scheme, Host: v.host, Path: path, RawQuery: query}
}

// schemes are what the registry may be asked over, the likeliest first. As docker,
// podman and containerd do, TLS comes first on this machine too.
func (s *site) schemes() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.scheme != "":
		return []string{s.scheme}
	case !s.c.isPlain(s.host):
		return []string{"https"}
	case s.spoken == "http":
		return []string{"http", "https"}
	}
	return []string{"https", "http"}
}

func (s *site) speaks(scheme string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.spoken = scheme
}

// knock asks over one scheme, and over another where the first is not understood.
func (v *visit) knock() (*http.Response, error) {
	schemes := v.schemes()
	res, err := v.send(schemes[0])
	if len(schemes) == 1 || !v.isOther(schemes[0], res, err) {
		if err == nil {
			v.speaks(schemes[0])
		}
		return res, err
	}
	other, otherErr := v.send(schemes[1])
	var spoken tls.RecordHeaderError // somebody is there, who has no TLS
	if !errors.As(err, &spoken) && v.isOther(schemes[1], other, otherErr) {
		discard(other)
		return res, err
	}
	discard(res)
	if otherErr == nil {
		v.speaks(schemes[1])
	}
	return other, otherErr
}

// isOther tells whether an answer may come from a server that speaks the other scheme.
func (v *visit) isOther(scheme string, res *http.Response, err error) bool {
	switch {
	case v.ctx.Err() != nil, errors.Is(err, ErrDenied):
		return false
	case err != nil:
		var te *login.TokenError
		_, port, _ := net.SplitHostPort(v.host)
		return !errors.As(err, &te) && (!isDial(err) || port == "") // 80 and 443 are two servers
	}
	return scheme == "http" && res.StatusCode == http.StatusBadRequest
}

// send makes a request and follows redirects. Each host on the way is shown what
// belongs to it, and nothing else.
func (v *visit) send(scheme string) (*http.Response, error) {
	u := v.url(scheme)
	for range maxRedirects {
		req, err := http.NewRequestWithContext(v.ctx, v.method, u.String(), nil)
		if err != nil {
			return nil, err
		}
		req.Header = v.header.Clone()
		if v.c.cfg.UserAgent != "" {
			req.Header.Set("User-Agent", v.c.cfg.UserAgent)
		}
		res, err := v.keys.Do(req, v.scope, func(req *http.Request) (*http.Response, error) { return v.roundTrip(scheme, req) })
		if err != nil {
			return nil, err
		}
		switch res.StatusCode {
		case http.StatusMovedPermanently, http.StatusFound, http.StatusSeeOther, http.StatusTemporaryRedirect, http.StatusPermanentRedirect:
		default:
			return res, nil
		}
		next, err := u.Parse(res.Header.Get("Location"))
		discard(res)
		if err != nil {
			return nil, fmt.Errorf("a redirect to nowhere: %w", err)
		}
		if login.Upgrade(next, u) {
			next.Scheme, next.Host = u.Scheme, u.Host
		}
		u = next
	}
	return nil, fmt.Errorf("more than %d redirects", maxRedirects)
}

func (v *visit) roundTrip(scheme string, req *http.Request) (*http.Response, error) {
	v.c.requests.Add(1)
	u := req.URL
	// What has a digest may come from anybody, so also from storage without TLS.
	clear := u.Scheme == "http" && (scheme == "http" || v.pinned && req.Header.Get("Authorization") == "")
	switch {
	case v.c.cfg.Transport != nil:
		return v.c.cfg.Transport.RoundTrip(req)
	case login.Same(u, v.url(scheme)):
		return v.own.RoundTrip(req)
	case u.User != nil:
		return nil, fmt.Errorf("%w: it leads to a URL with credentials", ErrDenied)
	case u.Scheme != "https" && !clear:
		return nil, fmt.Errorf("%w: it leads from https to %.10q", ErrDenied, u.Scheme)
	}
	if a, err := netip.ParseAddr(u.Hostname()); err == nil {
		port, _ := strconv.ParseUint(u.Port(), 10, 16)
		if err := v.allow(netip.AddrPortFrom(a, uint16(port))); err != nil {
			return nil, err
		}
	}
	if via, err := v.own.Proxy(req); err != nil || via != nil {
		return v.own.RoundTrip(req) // the proxy dials, and has its own rules
	}
	if v.c.isPlain(u.Host) {
		return v.lax.RoundTrip(req)
	}
	return v.foreign.RoundTrip(req)
}

// refusal is what an answer says that is none.
func refusal(res *http.Response) error {
	switch code := res.StatusCode; {
	case code < http.StatusMultipleChoices:
		return nil
	case code == http.StatusNotFound:
		return &answerError{code, ErrNotFound}
	case code == http.StatusUnauthorized:
		return &answerError{code, fmt.Errorf("%w: it requires other credentials than those that docker login saved", ErrDenied)}
	case code == http.StatusForbidden:
		return &answerError{code, ErrDenied}
	case code == http.StatusTooManyRequests:
		return ErrRateLimited
	}
	return &answerError{res.StatusCode, fmt.Errorf("%w: it answers %s", ErrUnreachable, res.Status)}
}

// answerError is what a registry itself said.
type answerError struct {
	code int
	err  error
}

func (e *answerError) Error() string { return e.err.Error() }
func (e *answerError) Unwrap() error { return e.err }
