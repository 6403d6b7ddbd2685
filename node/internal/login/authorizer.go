// Package login answers registries that ask who is there. It speaks Docker's token
// authentication (https://distribution.github.io/distribution/spec/auth/token/) and
// its way with identity tokens (…/spec/auth/oauth/):
//
//	401, WWW-Authenticate: Bearer realm="https://auth.example/token",service="registry.example"
//	GET https://auth.example/token?service=registry.example&scope=repository:org/app:pull
//	{"token":"…","expires_in":300}
//
// Passwords and tokens belong to one place: a scheme, a host and a port. A challenge
// is answered only with what belongs to the place that gave it, wherever the request
// came from; so a registry that redirects to another learns nothing of it, and gives
// nothing of its own away. A password is told to the place itself and to the token
// server that it names, over HTTPS, or in the clear where Config.Plain has it.
//
// What does not open is not insisted on: of several logins that there are for a place
// each is tried, and at the end none, as an expired one hides no public image.
package login

import (
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/cache"
)

// ErrDenied says that a registry asks for what is not there, or may not be told.
var ErrDenied = errors.New("the registry denies access to this node")

// TokenError is the answer of a token server that gives no token. Its body is closed.
type TokenError struct{ Response *http.Response }

func (e *TokenError) Error() string { return "its token server answers " + e.Response.Status }

// isRefusal tells whether another login may be let in.
func (e *TokenError) isRefusal() bool {
	switch e.Response.StatusCode {
	case http.StatusBadRequest, http.StatusUnauthorized, http.StatusForbidden:
		return true
	}
	return false
}

// Secret is what docker login left for a registry. The zero value is nothing.
type Secret struct {
	User, Password string
	Identity       string // a token to get others with, in place of a password
	Bearer         string // a token for the registry itself
}

func (s Secret) isSet() bool {
	return s.User != "" && s.Password != "" || s.Identity != "" || s.Bearer != ""
}

// DockerName is the name that docker login keeps a registry under: Docker Hub has one
// for all of its own.
func DockerName(host string) string {
	switch host {
	case "docker.io", "registry-1.docker.io", "registry.hub.docker.com":
		return "index.docker.io"
	}
	return host
}

// Config is who is asked, and what may be told.
type Config struct {
	// Registry is the host[:port] that is asked first, for Scope, as in
	// repository:org/app:pull. Others that it leads to name their own scope.
	Registry string
	// Secrets gives what there is for a repository at a host[:port], the likeliest
	// first, and tells what could not be looked at. The repository is "" where it is not
	// known. Nil: nothing.
	Secrets func(host, repo string) ([]Secret, error)
	// AllowHTTP tells whether a host[:port] may be told secrets over plain HTTP. Nil: none.
	AllowHTTP func(host string) bool
	// Now is the clock. Default time.Now.
	Now func() time.Time
}

// An Authorizer answers the authentication challenges of a registry and caches the tokens.
// It is safe for concurrent use.
type Authorizer struct {
	cfg Config

	tokens  *cache.LRU[tokenKey, token]
	refused *cache.LRU[loginKey, refusal]
}

// loginKey is a secret at a place whose token server did not take it.
type loginKey struct {
	origin
	Secret
}

type refusal struct {
	err   error
	until time.Time
}

// refusalTTL is how long a secret is not shown to a token server again that did not take
// it: who shows a wrong one often is locked out.
const refusalTTL = 10 * time.Minute

// New returns an Authorizer with no cached tokens.
func New(cfg Config) *Authorizer {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	return &Authorizer{
		cfg:     cfg,
		tokens:  cache.New[tokenKey, token](maxTokens),
		refused: cache.New[loginKey, refusal](maxTokens),
	}
}

// origin is where an answer comes from.
type origin struct{ scheme, host string }

var defaultPorts = map[string]string{"http": ":80", "https": ":443"}

// originOf writes a place in one way: names in lower case, without the usual port.
func originOf(u *url.URL) origin {
	scheme := strings.ToLower(u.Scheme)
	host := strings.TrimSuffix(strings.ToLower(u.Host), ":")
	return origin{scheme, strings.TrimSuffix(host, defaultPorts[scheme])}
}

// SameOrigin tells whether two URLs are of one place.
func SameOrigin(a, b *url.URL) bool { return originOf(a) == originOf(b) }

// tokenKey is what a token is for: a place, and what the registry was first asked for.
type tokenKey struct {
	origin
	scope string
}

// token is what a place was shown, and accepted.
type token struct {
	header     string
	expires    time.Time
	challenges []challenge // what it was the answer to
	logins     []Secret    // that there were then
}

// Send makes one request, without following redirects.
type Send func(*http.Request) (*http.Response, error)

// Do makes a request without a body, and answers the challenge of its place. Where
// there is nothing to answer it with, the challenge itself is the answer. Token servers
// are asked with send too, which judges where that leads.
func (k *Authorizer) Do(req *http.Request, scope string, send Send) (*http.Response, error) {
	u := tokenKey{originOf(req.URL), scope}
	shown := k.cachedToken(u)
	res, err := send(withAuthorization(req, shown.header))
	if err != nil || res.StatusCode < http.StatusBadRequest {
		return res, err
	}
	logins, unread := k.Logins(req.URL)
	if !shouldTryNextLogin(res.StatusCode, shown, logins) {
		return res, nil
	}
	offered, err := challengesOf(req, res, send)
	if err != nil {
		discard(res)
		return nil, err
	}
	if len(offered) == 0 {
		offered = shown.challenges // who refuses an expired password need not ask for another
	}
	res, err = k.logIn(req, u, shown, offered, logins, res, send)
	if err == nil && res.StatusCode == http.StatusUnauthorized && unread != nil {
		discard(res)
		return nil, fmt.Errorf("%w: %w", ErrDenied, unread)
	}
	return res, err
}

// shouldTryNextLogin tells whether another login may change an answer. Registries hide what
// somebody may not see in several ways, and limit whom they do not know.
func shouldTryNextLogin(code int, shown token, logins []Secret) bool {
	switch code {
	case http.StatusUnauthorized:
		return true
	case http.StatusForbidden:
		return shown.header != "" || len(logins) > 0
	case http.StatusNotFound, http.StatusTooManyRequests:
		return !slices.Equal(shown.logins, logins) // a new one, or one that was not asked for yet
	}
	return false
}

// logIn tries what there is, and nothing at the end, until the place is content. If it
// never is, the first refusal counts.
func (k *Authorizer) logIn(req *http.Request, u tokenKey, shown token, offered []challenge, logins []Secret, res *http.Response, send Send) (*http.Response, error) {
	var first error
	tried := []string{"", shown.header}
	asks := res.StatusCode == http.StatusUnauthorized
	fail := func(err error) (*http.Response, error) {
		if !asks {
			return res, nil // which says more than that another login fails
		}
		discard(res)
		return nil, err
	}
	for _, secret := range append(slices.Clip(logins), Secret{}) {
		t, err := k.authorizeUnlessRefused(req, u, offered, secret, send)
		var te *TokenError
		switch {
		case errors.As(err, &te) && te.isRefusal():
			if first == nil && len(tried) == 2 {
				first = err
			}
			continue
		case err != nil:
			return fail(err)
		case slices.Contains(tried, t.header):
			continue
		}
		next, err := send(withAuthorization(req, t.header))
		if err != nil {
			return fail(err)
		}
		if next.StatusCode != http.StatusUnauthorized && next.StatusCode != http.StatusForbidden {
			discard(res)
			t.challenges, t.logins = offered, logins
			k.tokens.Set(u, t)
			return next, nil
		}
		if len(tried) == 2 {
			res, next = next, res
		}
		discard(next)
		tried = append(tried, t.header)
	}
	if first != nil {
		return fail(first)
	}
	return res, nil
}

// discard lets the connection be used again where little is left of an answer.
func discard(res *http.Response) {
	_, _ = io.CopyN(io.Discard, res.Body, 4<<10)
	_ = res.Body.Close()
}

// withAuthorization is a request that shows one thing, or nothing.
func withAuthorization(req *http.Request, header string) *http.Request {
	req = req.Clone(req.Context())
	req.Header.Del("Authorization")
	if header != "" {
		req.Header.Set("Authorization", header)
	}
	return req
}

func (k *Authorizer) cachedToken(u tokenKey) token {
	if t, ok := k.tokens.Get(u); ok && k.cfg.Now().Before(t.expires) {
		return t
	}
	return token{}
}

// maxTokens bounds what is remembered.
const maxTokens = 1000

// isPrimary tells whether a place is the registry that is asked first.
func (k *Authorizer) isPrimary(p origin) bool {
	return originOf(&url.URL{Scheme: p.scheme, Host: k.cfg.Registry}) == p
}

// Logins gives what there is for the place and the repository of a URL, and tells what
// could not be looked at. docker login keeps a host as it was given, with the usual port
// too.
func (k *Authorizer) Logins(of *url.URL) ([]Secret, error) {
	at := originOf(of)
	if k.cfg.Secrets == nil || at.host == "" || at.scheme != "https" && !k.allowsHTTP(at.host) {
		return nil, nil
	}
	repo := repoOf(of.Path)
	if k.isPrimary(at) && k.cfg.Registry != at.host {
		if s, err := k.cfg.Secrets(k.cfg.Registry, repo); len(s) > 0 || err != nil {
			return s, err
		}
	}
	return k.cfg.Secrets(at.host, repo)
}

// repoOf finds the repository in a path of the registry protocol.
func repoOf(path string) string {
	_, path, _ = strings.Cut(path, "/v2/")
	for _, what := range []string{"/manifests/", "/blobs/", "/tags/", "/referrers/"} {
		if i := strings.LastIndex(path, what); i >= 0 {
			return path[:i]
		}
	}
	return ""
}

func (k *Authorizer) allowsHTTP(host string) bool {
	return k.cfg.AllowHTTP != nil && (k.cfg.AllowHTTP(host) || k.cfg.AllowHTTP(host+defaultPorts["http"]))
}

func (s Secret) basic() string {
	if s.User == "" || s.Identity != "" {
		return ""
	}
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(s.User+":"+s.Password))
}

// authorizeUnlessRefused is like authorize, but fails at once if the secret was refused within refusalTTL.
func (k *Authorizer) authorizeUnlessRefused(req *http.Request, u tokenKey, offered []challenge, secret Secret, send Send) (token, error) {
	l := loginKey{u.origin, secret}
	if before, ok := k.refused.Get(l); ok && k.cfg.Now().Before(before.until) {
		return token{}, before.err
	}
	t, err := k.authorize(req, u, offered, secret, send)
	var te *TokenError
	if errors.As(err, &te) && te.Response.StatusCode == http.StatusUnauthorized && secret.isSet() {
		k.refused.Set(l, refusal{err, k.cfg.Now().Add(refusalTTL)})
	}
	return t, err
}

// authorize does what a place asks for: it shows a token that its server gives, or the
// password, or nothing.
func (k *Authorizer) authorize(req *http.Request, u tokenKey, offered []challenge, secret Secret, send Send) (t token, err error) {
	for _, c := range offered {
		switch {
		case c.scheme == "bearer" && secret.Bearer != "":
			return token{header: "Bearer " + secret.Bearer, expires: k.cfg.Now().Add(time.Hour)}, nil
		case c.scheme == "bearer" && c.params["realm"] != "":
			if t, err = k.fetchToken(req, u, c.params, secret, send); err == nil {
				return t, nil
			}
		}
	}
	for _, c := range offered {
		if c.scheme == "basic" && secret.basic() != "" {
			return token{header: secret.basic(), expires: k.cfg.Now().Add(time.Minute)}, nil // then a logout counts
		}
	}
	return token{}, err
}
