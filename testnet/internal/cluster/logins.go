//go:build linux

package cluster

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// Login is the USER:PASSWORD that the private registries accept.
const Login = "puller:password-of-the-lab"

// TokenPrefix begins every token that the registries issue.
const TokenPrefix = "token-of-the-lab-"

var repositoryPath = regexp.MustCompile(`^/v2/(.+)/(manifests|blobs|referrers|tags)/`)

// logins implements Basic authentication, and https://distribution.github.io/distribution/spec/auth/token/.
type logins struct {
	mu        sync.Mutex
	withdrawn bool
	tokens    map[string]grant
}

type grant struct {
	host   string
	scopes []string
}

// ExpireTokens invalidates all tokens issued so far.
func (l *logins) ExpireTokens() {
	l.mu.Lock()
	defer l.mu.Unlock()
	clear(l.tokens)
}

// WithdrawLogin invalidates [Login], and all tokens issued so far.
func (l *logins) WithdrawLogin() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.withdrawn = true
	clear(l.tokens)
}

// authorize reports whether a request may reach the registry. Otherwise it has responded, with a token or a refusal.
func (l *logins) authorize(w http.ResponseWriter, r *http.Request) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	var challenge string
	upload := r.Host == ManualHost && r.Method != http.MethodGet && r.Method != http.MethodHead
	switch {
	case r.URL.Path == "/token" && (r.Host == PublicHost || l.hasLogin(r)):
		_ = r.ParseForm() // a malformed request gets a token without scopes
		token := TokenPrefix + rand.Text()
		l.tokens[token] = grant{r.Host, strings.Fields(strings.Join(r.Form["scope"], " "))}
		fmt.Fprintf(w, `{"token": %q, "access_token": %[1]q, "expires_in": 300}`, token)
		return false
	case r.URL.Path == "/token", (r.Host == BasicHost || upload) && !l.hasLogin(r):
		challenge = `Basic realm="lab"`
	case r.Host == BearerHost, r.Host == PublicHost:
		challenge = l.bearerChallenge(r)
	}
	if challenge != "" {
		w.Header().Set("WWW-Authenticate", challenge)
		http.Error(w, `{"errors": [{"code": "UNAUTHORIZED"}]}`, http.StatusUnauthorized)
	}
	return challenge == ""
}

func (l *logins) hasLogin(r *http.Request) bool {
	user, password, ok := r.BasicAuth()
	if !ok {
		user, password = r.PostFormValue("username"), r.PostFormValue("password") // OAuth 2
	}
	return !l.withdrawn && user+":"+password == Login
}

// bearerChallenge returns the challenge for a request, or "" if its token is sufficient.
func (l *logins) bearerChallenge(r *http.Request) string {
	challenge, scope := fmt.Sprintf(`Bearer realm="https://%s/token",service=%[1]q`, r.Host), ""
	if match := repositoryPath.FindStringSubmatch(r.URL.Path); match != nil {
		scope = "repository:" + match[1] + ":pull"
		challenge += fmt.Sprintf(",scope=%q", scope)
	}
	switch token, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer "); {
	case !ok:
		return challenge
	case l.tokens[token].host != r.Host:
		return challenge + `,error="invalid_token"`
	case scope != "" && !slices.Contains(l.tokens[token].scopes, scope):
		return challenge + `,error="insufficient_scope"`
	}
	return ""
}
