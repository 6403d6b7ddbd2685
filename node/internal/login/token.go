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
)

const (
	maxToken = 64 << 10 // bytes of a token server's answer
	// defaultTokenTTL is how long a token counts whose server does not say.
	defaultTokenTTL = time.Minute
)

// fetchToken asks the token server that a place names, which gets the secret of that
// place and leads nowhere else.
func (k *Authorizer) fetchToken(asked *http.Request, u tokenKey, params map[string]string, secret Secret, send Send) (token, error) {
	realm, err := url.Parse(params["realm"])
	if err != nil || realm.Host == "" {
		return token{}, fmt.Errorf("%w: the address of its token server is not a URL", ErrDenied)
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
		return token{}, fmt.Errorf("%w: %w", ErrDenied, err)
	}
	res, err := sendTokenRequest(req, send)
	if err != nil {
		return token{}, fmt.Errorf("asking its token server: %w", err)
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return token{}, &TokenError{res}
	}
	b, err := io.ReadAll(io.LimitReader(res.Body, maxToken+1))
	if err != nil {
		return token{}, fmt.Errorf("asking its token server: %w", err)
	}
	text, lives, err := decodeToken(b)
	if err != nil {
		return token{}, err
	}
	return token{header: "Bearer " + text, expires: k.cfg.Now().Add(lives)}, nil
}

// Upgrade tells whether a URL in the clear means the place that gave it over HTTPS: a
// registry behind a proxy with TLS may not know of it.
func Upgrade(u, by *url.URL) bool {
	return strings.EqualFold(u.Scheme, "http") && by.Scheme == "https" && strings.EqualFold(u.Hostname(), by.Hostname()) &&
		(u.Port() == "" || u.Port() == "80" || u.Port() == by.Port())
}

// sendTokenRequest follows a token server to another path of its own, and nowhere else.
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
	return nil, errors.New("its token server redirects in circles")
}

// scopes are what a token is asked for: what the registry was first asked for, and what
// the place itself names, as some know the repository by another name, and Azure's lists tags for
// metadata_read alone. Nothing is written, so no more than to read.
func scopes(first, named string, own bool) (out []string) {
	if own || named == "" {
		out = append(out, first)
	}
	for _, s := range strings.Fields(named) {
		i := strings.LastIndex(s, ":")
		if !strings.HasPrefix(s, "repository:") || i < len("repository:") {
			out = append(out, s)
			continue
		}
		actions := slices.DeleteFunc(strings.Split(s[i+1:], ","), func(a string) bool { return slices.Contains([]string{"", "*", "push", "delete"}, a) })
		if len(actions) == 0 {
			actions = []string{"pull"}
		}
		out = withActions(out, s[:i+1], actions)
	}
	return out
}

// withActions adds what may be done with a repository to the scope that is there for it, or as one of
// its own.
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

// checkCleartext refuses to tell a secret in the clear that is not told so anyway.
func (k *Authorizer) checkCleartext(realm, by origin, secret Secret) error {
	switch {
	case realm.scheme == "https":
		return nil
	case realm.scheme != "http" || by.scheme != "http":
		return fmt.Errorf("%w: %s uses HTTPS, but its token server %s does not", ErrDenied, by.host, realm.host)
	case secret == (Secret{}), k.allowsHTTP(realm.host), nameOf(realm) == nameOf(by):
		return nil
	}
	return fmt.Errorf("%w: its token server %s would get the password over plain HTTP; to allow that, add it to the insecure registries", ErrDenied, realm.host)
}

func nameOf(p origin) string { return (&url.URL{Host: p.host}).Hostname() }

// tokenRequest asks for a token: with an identity token by POST, else by GET.
func tokenRequest(asked *http.Request, realm *url.URL, q url.Values, secret Secret) (*http.Request, error) {
	method, to, body := http.MethodGet, *realm, ""
	if secret.Identity == "" {
		to.RawQuery = q.Encode()
	} else {
		q.Set("scope", strings.Join(q["scope"], " ")) // one field here, as OAuth has it (RFC 6749, section 3.3)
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

// decodeToken reads a token server's answer: the token, and how long it counts. One that
// gives none does not refuse it: it is out of order, or somebody else answers in its place.
func decodeToken(b []byte) (string, time.Duration, error) {
	var a struct {
		Token       string `json:"token"`
		AccessToken string `json:"access_token"`
		ExpiresIn   any    `json:"expires_in"` // a number, but some write it as text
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
	lives := defaultTokenTTL
	if n, err := strconv.ParseFloat(fmt.Sprint(a.ExpiresIn), 64); err == nil && n >= 1 {
		lives = time.Duration(min(n, 3600)) * time.Second
	}
	return text, lives * 9 / 10, nil // clocks and ways take some of it
}
