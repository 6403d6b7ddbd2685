// Package login authenticates requests to container registries. It implements Docker's token authentication
// (https://distribution.github.io/distribution/spec/auth/token/) and its OAuth flow for identity tokens
// (…/spec/auth/oauth/):
//
//	401, WWW-Authenticate: Bearer realm="https://auth.example/token",service="registry.example"
//	GET https://auth.example/token?service=registry.example&scope=repository:org/app:pull
//	{"token":"…","expires_in":300}
//
// Passwords and tokens belong to one origin: a scheme, a host and a port. A challenge is answered only with the
// credentials of the origin that sent it, so a redirect between registries leaks credentials in neither direction. A
// password is sent only to its origin and to the token server that the origin names, over HTTPS unless
// [Config.AllowHTTP] permits plain HTTP.
//
// Each login for an origin is tried in turn, followed by anonymous access, so that an expired login does not block
// public images. A token that the registry refuses is renewed in the same way.
package login

import (
	"encoding/base64"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/node/upstream/response"
)

// TokenError holds an error response from a token server.
type TokenError struct {
	Response *http.Response // its body is already closed
	Answer   response.Error // what it said; Err is not set
}

func (e *TokenError) Error() string { return "its token server answers " + e.Response.Status }

// mayAcceptOthers reports whether other credentials might get a token. OAuth answers a plain 400 to an expired identity
// token (RFC 6749, section 5.2).
func (e *TokenError) mayAcceptOthers() bool {
	return e.Answer.IsRefusal() || e.Answer.Status == http.StatusBadRequest
}

// Secret holds the credentials that docker login saved for a registry. The zero value means anonymous access.
type Secret struct {
	User, Password string
	Identity       string // OAuth refresh token, used instead of a password
	Bearer         string // token that is sent directly to the registry

	// state is set if a Reader found the secret. A login that is saved again has another, so it counts as untried.
	state *registryState
}

func (s Secret) isSet() bool {
	hasPassword := s.User != "" && s.Password != ""
	return hasPassword || s.Identity != "" || s.Bearer != ""
}

// DockerName returns the host name under which docker login stores a registry's credentials. All of Docker Hub's host
// names map to index.docker.io.
func DockerName(host string) string {
	switch host {
	case "docker.io", "registry-1.docker.io", "registry.hub.docker.com":
		return "index.docker.io"
	}
	return host
}

// Config configures an [Authorizer].
type Config struct {
	// Registry is the host[:port] of the primary registry, which the scope passed to [Authorizer.Do] refers to.
	// Registries that it redirects to name their own scope.
	Registry string
	// Secrets returns the credentials for a repository at host[:port], best match first, and an error for sources that
	// could not be read. The repository is "" if unknown. If Secrets is nil, all requests are anonymous.
	Secrets func(host, repo string) ([]Secret, error)
	// AllowHTTP reports whether credentials may be sent to host[:port] over plain HTTP. If it is nil, they never are.
	AllowHTTP func(host string) bool
	// Now is the clock. Default time.Now.
	Now func() time.Time
}

// An Authorizer answers the authentication challenges of a registry and caches the tokens.
// It is safe for concurrent use.
type Authorizer struct {
	cfg Config

	tokens     *lru.LRU[tokenKey, token]
	lockouts   *lru.LRU[loginKey, lockout]
	challenges *lru.LRU[string, string] // the registry's last challenge, by scope
}

// New returns an Authorizer with no cached tokens.
func New(cfg Config) *Authorizer {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	return &Authorizer{
		cfg:        cfg,
		tokens:     lru.New[tokenKey, token](maxTokens),
		lockouts:   lru.New[loginKey, lockout](maxTokens),
		challenges: lru.New[string, string](maxTokens),
	}
}

// origin is the scheme and host[:port] of a URL.
type origin struct{ scheme, host string }

var defaultPorts = map[string]string{"http": ":80", "https": ":443"}

// originOf returns the normalized origin of u: in lower case and without the default port.
func originOf(u *url.URL) origin {
	scheme := strings.ToLower(u.Scheme)
	host := strings.TrimSuffix(strings.ToLower(u.Host), ":")
	return origin{scheme, strings.TrimSuffix(host, defaultPorts[scheme])}
}

// SameOrigin reports whether two URLs have the same scheme, host and port.
func SameOrigin(a, b *url.URL) bool { return originOf(a) == originOf(b) }

// tokenKey identifies a cached token by its origin and the scope of the original request.
type tokenKey struct {
	origin
	scope string
}

// token is an Authorization header that a registry has accepted.
type token struct {
	header     string
	expires    time.Time
	challenges []challenge // the challenges that the token answered
	secret     Secret      // what obtained the token; zero for an anonymous one
	logins     []Secret    // the credentials available when the token was obtained
}

// Send makes one request, without following redirects.
type Send func(*http.Request) (*http.Response, error)

// Do sends req, which must have no body, and retries with credentials if the server responds with a challenge. If it
// cannot answer the challenge, it returns that response. Token requests also go through send, so send can restrict
// their destination. loggedIn says whether the accepted request carried a login, or a token that was obtained with one.
func (k *Authorizer) Do(req *http.Request, scope string, send Send) (_ *http.Response, loggedIn bool, _ error) {
	u := tokenKey{originOf(req.URL), scope}
	sent := k.cachedToken(u, req.URL)
	res, err := send(withAuthorization(req, sent.header))
	if err != nil || res.StatusCode < http.StatusBadRequest {
		return res, sent.secret != Secret{}, err
	}
	found := &candidates{lookUp: func() ([]Secret, error) { return k.Logins(req.URL) }}
	found.refresh()
	if !shouldTryNextLogin(res, sent, found.logins) {
		return res, false, nil
	}
	offered, err := challengesOf(req, res, send)
	if err != nil {
		discard(res)
		return nil, false, err
	}
	k.recordChallenges(u, offered, sent.header != "")
	// A registry may reject an expired password without a new challenge, or a token with only a Basic one.
	for _, old := range sent.challenges {
		if !slices.ContainsFunc(offered, func(c challenge) bool { return c.scheme == old.scheme }) {
			offered = append(offered, old)
		}
	}
	res, loggedIn, err = k.logIn(req, u, sent, offered, found, res, send)
	if reason := found.explain(res, err); reason != nil {
		if res != nil {
			discard(res)
		}
		return nil, false, reason
	}
	return res, loggedIn, err
}

// DoFresh is like Do, but neither uses nor replaces the cached tokens.
func (k *Authorizer) DoFresh(req *http.Request, scope string, send Send) (_ *http.Response, loggedIn bool, _ error) {
	fresh := *k
	fresh.tokens = lru.New[tokenKey, token](1)
	return fresh.Do(req, scope, send)
}

// shouldTryNextLogin reports whether other credentials might change the response res. Registries hide private images
// behind a refusal or 404, and rate-limit anonymous clients. sent is the token that the request carried, and logins are
// the credentials available now.
func shouldTryNextLogin(res *http.Response, sent token, logins []Secret) bool {
	switch refusal := refusalOf(res); {
	case refusal == response.Unauthorized:
		return true
	case refusal == response.Denied:
		return sent.header != "" || len(logins) > 0
	case res.StatusCode == http.StatusNotFound, res.StatusCode == http.StatusTooManyRequests:
		return !slices.Equal(sent.logins, logins) // there are new or untried credentials
	}
	return false
}

// refusalOf returns how res refuses its request. It waits for the body only if res may be a refusal.
func refusalOf(res *http.Response) response.Refusal {
	if res.StatusCode/100 != 4 {
		return response.NotRefused
	}
	return response.Read(res).Refusal()
}

// logIn retries req, which carried the token sent and was refused with res. It answers the offered challenges with
// each candidate, and caches the first accepted token under u. If all attempts fail, it returns the first rejection.
func (k *Authorizer) logIn(
	req *http.Request, u tokenKey, sent token, offered []challenge, found *candidates, res *http.Response, send Send,
) (_ *http.Response, loggedIn bool, _ error) {
	var first error
	tried := []string{"", sent.header}
	asks := refusalOf(res) == response.Unauthorized
	fail := func(err error) (*http.Response, bool, error) {
		if !asks {
			return res, false, nil // the registry's response is more informative than err
		}
		discard(res)
		return nil, false, err
	}
	for secret := range found.untilAccepted {
		t, err := k.authorizeUnlessLockedOut(req, u, offered, secret, send)
		var te *TokenError
		switch {
		case errors.As(err, &te) && te.mayAcceptOthers():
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
		if refusal := refusalOf(next); refusal != response.Unauthorized && refusal != response.Denied {
			discard(res)
			t.challenges, t.secret, t.logins = offered, secret, found.logins
			t.expires = k.expiryOf(u, t)
			k.tokens.Set(u, t)
			return next, secret != Secret{}, nil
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
	return res, false, nil
}

// discard drains up to 4 KiB of the response body and closes it, so that the connection can be reused.
func discard(res *http.Response) {
	_, _ = io.CopyN(io.Discard, res.Body, 4<<10)
	_ = res.Body.Close()
}

// withAuthorization returns a copy of req with the given Authorization header, or with none if header is empty.
func withAuthorization(req *http.Request, header string) *http.Request {
	req = req.Clone(req.Context())
	req.Header.Del("Authorization")
	if header != "" {
		req.Header.Set("Authorization", header)
	}
	return req
}

// cachedToken returns the token for a request to target, unless it has expired or its user has logged out.
func (k *Authorizer) cachedToken(u tokenKey, target *url.URL) token {
	t, ok := k.tokens.Get(u)
	if !ok || !k.cfg.Now().Before(t.expires) {
		return token{}
	}
	if t.secret != (Secret{}) {
		// Credential helpers may issue a new password each time.
		logins, err := k.Logins(target)
		isKnown := err == nil || errors.Is(err, ErrHelperHasNoLogin)
		if isKnown && !slices.ContainsFunc(logins, func(s Secret) bool { return s.User == t.secret.User }) {
			return token{}
		}
	}
	return t
}

// maxTokens limits the entries in each cache of tokens or credentials.
const maxTokens = 1000

// isPrimary reports whether p is the origin of [Config.Registry], rather than the target of a redirect.
func (k *Authorizer) isPrimary(p origin) bool {
	return originOf(&url.URL{Scheme: p.scheme, Host: k.cfg.Registry}) == p
}

// Logins returns the credentials for the origin and repository of a URL, and an error for sources that could not be
// read. It tries the registry's name as configured first, because docker login keeps an explicit default port.
func (k *Authorizer) Logins(of *url.URL) ([]Secret, error) {
	at := originOf(of)
	if k.cfg.Secrets == nil || at.host == "" || !k.maySendCredentials(at) {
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

// repoOf returns the repository name in a URL path of the registry API, or "".
func repoOf(path string) string {
	_, path, _ = strings.Cut(path, "/v2/")
	for _, what := range []string{"/manifests/", "/blobs/", "/tags/", "/referrers/"} {
		if i := strings.LastIndex(path, what); i >= 0 {
			return path[:i]
		}
	}
	return ""
}

// maySendCredentials reports whether the origin to uses HTTPS, or may get credentials over plain HTTP.
func (k *Authorizer) maySendCredentials(to origin) bool {
	return to.scheme == "https" || k.allowsHTTP(to.host)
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

// authorize returns the Authorization header that answers the offered challenges with secret. It prefers a bearer
// token to basic authentication, and returns an empty token if neither applies.
func (k *Authorizer) authorize(req *http.Request, u tokenKey, offered []challenge, secret Secret, send Send) (t token, err error) {
	for _, c := range offered {
		switch {
		case c.scheme == "bearer" && secret.Bearer != "":
			return token{header: "Bearer " + secret.Bearer, expires: k.cfg.Now().Add(time.Hour)}, nil
		case c.scheme == "bearer" && c.params["realm"] != "":
			t, err = k.fetchToken(req, u, c.params, secret, send)
			if err == nil {
				return t, nil
			}
		}
	}
	for _, c := range offered {
		if c.scheme == "basic" && secret.basic() != "" {
			return token{header: secret.basic(), expires: k.cfg.Now().Add(time.Minute)}, nil // short, to notice a new password
		}
	}
	return token{}, err
}
