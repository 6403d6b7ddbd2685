package login

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream/response"
)

const (
	maxToken = 64 << 10 // maximum size of a token server's response, in bytes
	// defaultTokenTTL is the lifetime of a token whose server does not specify one.
	defaultTokenTTL = time.Minute
)

// fetchToken exchanges secret for a token at the token server named in the challenge parameters. It follows no
// redirects to other origins. asked is the registry request that was challenged, and u has its origin and scope.
func (k *Authorizer) fetchToken(asked *http.Request, u tokenKey, params map[string]string, secret Secret, send Send) (token, error) {
	realm, err := url.Parse(params["realm"])
	if err != nil || realm.Hostname() == "" {
		return token{}, fmt.Errorf("%w: the address of its token server is not a URL", api.ErrRegistryDenied)
	}
	if Upgrade(realm, asked.URL) {
		realm.Scheme, realm.Host = asked.URL.Scheme, asked.URL.Host
	}
	if err := k.checkCleartext(originOf(realm), u.origin, secret); err != nil {
		return token{}, err
	}
	q := realm.Query()
	if params["service"] != "" {
		q.Set("service", params["service"])
	}
	q["scope"] = scopes(u.scope, params["scope"], k.isPrimary(u.origin))
	req, err := tokenRequest(asked, realm, q, secret)
	if err != nil {
		return token{}, fmt.Errorf("%w: %w", api.ErrRegistryDenied, err)
	}
	res, err := sendTokenRequest(req, send)
	if err != nil {
		return token{}, fmt.Errorf("asking its token server: %w", err)
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return token{}, newTokenError(res, secret)
	}
	b, err := io.ReadAll(io.LimitReader(res.Body, maxToken+1))
	if err != nil {
		return token{}, fmt.Errorf("asking its token server: %w", err)
	}
	text, ttl, err := decodeToken(b)
	if err != nil {
		return token{}, err
	}
	return token{header: "Bearer " + text, expires: k.cfg.Now().Add(ttl)}, nil
}

// newTokenError reads res, the error response to a request for a token with secret.
func newTokenError(res *http.Response, secret Secret) *TokenError {
	answer := response.Read(res)
	answer.FromTokenServer = true
	if secret.Identity != "" { // Read hides only the Authorization header
		answer.Reason = strings.ReplaceAll(answer.Reason, secret.Identity, "…")
	}
	return &TokenError{Response: res, Answer: answer}
}

// Upgrade reports whether the http URL u should be switched to https. That is so if u came in a response from the
// https URL by, and points to the same server. A registry behind a TLS proxy may generate such URLs.
func Upgrade(u, by *url.URL) bool {
	isDowngrade := strings.EqualFold(u.Scheme, "http") && by.Scheme == "https"
	if !isDowngrade {
		return false
	}
	isSameHost := strings.EqualFold(u.Hostname(), by.Hostname())
	hasDefaultPort := u.Port() == "" || u.Port() == "80"
	return isSameHost && (hasDefaultPort || u.Port() == by.Port())
}

// sendTokenRequest sends req to a token server, following redirects only within the same origin.
func sendTokenRequest(req *http.Request, send Send) (*http.Response, error) {
	for range 3 {
		res, err := send(req)
		if err != nil || req.Method != http.MethodGet || res.StatusCode/100 != 3 {
			return res, err
		}
		to, err := req.URL.Parse(res.Header.Get("Location"))
		if err != nil || !SameOrigin(to, req.URL) || to.String() == req.URL.String() {
			return res, nil
		}
		discard(res)
		req = req.Clone(req.Context())
		req.URL = to
	}
	return nil, errors.New("its token server redirects too many times")
}

// scopes returns the scopes for a token request. first is the original request's scope, and named has the scopes from
// the registry's challenge, whose write actions are dropped unless first is a [PushScope]. If own is set, the two are
// merged; otherwise named, if not empty, replaces first. The challenge matters because some registries know the
// repository by another name, and Azure needs metadata_read to list tags.
func scopes(first, named string, own bool) (out []string) {
	dropped := []string{"", "*", "delete"}
	if !strings.HasSuffix(first, pushActions) {
		dropped = append(dropped, "push")
	}
	if own || named == "" {
		out = append(out, first)
	}
	for _, s := range strings.Fields(named) {
		i := strings.LastIndex(s, ":")
		if !strings.HasPrefix(s, "repository:") || i < len("repository:") {
			out = append(out, s)
			continue
		}
		actions := slices.DeleteFunc(strings.Split(s[i+1:], ","), func(a string) bool { return slices.Contains(dropped, a) })
		if len(actions) == 0 {
			actions = []string{"pull"}
		}
		out = withActions(out, s[:i+1], actions)
	}
	return out
}

// withActions merges actions into the scope for repository, or appends a new scope if there is none.
func withActions(scopes []string, repository string, actions []string) []string {
	at := slices.IndexFunc(scopes, func(s string) bool { return strings.HasPrefix(s, repository) })
	if at < 0 {
		return append(scopes, repository+strings.Join(actions, ","))
	}
	have := strings.Split(scopes[at][len(repository):], ",")
	for _, a := range actions {
		if !slices.Contains(have, a) {
			have = append(have, a)
		}
	}
	scopes[at] = repository + strings.Join(have, ",")
	return scopes
}

// checkCleartext returns an error if a token request would use plain HTTP unsafely. realm is the token server, and by
// is the registry that named it. Plain HTTP is unsafe if the registry uses HTTPS, or if secret would go to a host that
// may not receive credentials unencrypted.
func (k *Authorizer) checkCleartext(realm, by origin, secret Secret) error {
	switch {
	case realm.scheme == "https":
		return nil
	case realm.scheme != "http" || by.scheme != "http":
		return fmt.Errorf("%w: %s uses HTTPS, but its token server %s does not", api.ErrRegistryDenied, by.host, realm.host)
	case secret == (Secret{}), k.allowsHTTP(realm.host), nameOf(realm) == nameOf(by):
		return nil
	}
	return fmt.Errorf("%w: its token server %s would get the password over plain HTTP; to allow that, add it to the insecure registries", api.ErrRegistryDenied, realm.host)
}

func nameOf(p origin) string { return (&url.URL{Host: p.host}).Hostname() }

// tokenRequest builds a request to a token server: a POST if secret has an identity token, otherwise a GET. q holds
// its parameters, and asked is the registry request that needs the token.
func tokenRequest(asked *http.Request, realm *url.URL, q url.Values, secret Secret) (*http.Request, error) {
	method, to, body := http.MethodGet, *realm, ""
	if secret.Identity == "" {
		to.RawQuery = q.Encode()
	} else {
		q.Set("scope", strings.Join(q["scope"], " ")) // OAuth uses a single field (RFC 6749, section 3.3)
		q.Set("grant_type", "refresh_token")
		q.Set("refresh_token", secret.Identity)
		q.Set("client_id", "dockchain")
		method, to.RawQuery, body = http.MethodPost, "", q.Encode()
	}
	req, err := http.NewRequestWithContext(asked.Context(), method, to.String(), strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	if agent := asked.UserAgent(); agent != "" {
		req.Header.Set("User-Agent", agent)
	}
	if body != "" {
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	if basic := secret.basic(); basic != "" {
		req.Header.Set("Authorization", basic)
	}
	return req, nil
}

// decodeToken parses a token server's response and returns the token and its lifetime. A response without a token is
// not treated as a denial: the server is broken, or something intercepted the request.
func decodeToken(b []byte) (string, time.Duration, error) {
	var a struct {
		Token       string `json:"token"`
		AccessToken string `json:"access_token"`
		ExpiresIn   any    `json:"expires_in"` // seconds; some servers send a string
	}
	if len(b) > maxToken {
		return "", 0, fmt.Errorf("its token server sent a token of more than %d bytes", maxToken)
	}
	if bytes.HasPrefix(bytes.TrimSpace(b), []byte("<")) {
		return "", 0, errors.New("its token server answers with a web page")
	}
	if err := json.Unmarshal(b, &a); err != nil {
		return "", 0, fmt.Errorf("its token server sent no token: %w", err)
	}
	text := a.Token
	if text == "" {
		text = a.AccessToken
	}
	if text == "" || strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return "", 0, errors.New("its token server sent no token")
	}
	ttl := defaultTokenTTL
	if n, err := strconv.ParseFloat(fmt.Sprint(a.ExpiresIn), 64); err == nil && n >= 1 {
		ttl = time.Duration(min(n, 3600)) * time.Second
	}
	return text, ttl * 9 / 10, nil // allow for clock drift and latency
}
