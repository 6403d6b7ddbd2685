package login

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// world is an internet of hosts, all of them servers on loopback. It notes what they
// are shown.
type world struct {
	*http.Transport
	mu    sync.Mutex
	shown []string // "https://host: Authorization", where there was one
}

// newWorld has a server for each scheme://host. What others answer is 404.
func newWorld(t *testing.T, hosts map[string]http.HandlerFunc) *world {
	t.Helper()
	w := &world{}
	serve := func(scheme string, start func(http.Handler) *httptest.Server) string {
		s := start(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
			at := scheme + "://" + strings.ToLower(r.Host)
			if a := r.Header.Get("Authorization"); a != "" {
				w.mu.Lock()
				w.shown = append(w.shown, at+": "+a)
				w.mu.Unlock()
			}
			if h := hosts[at]; h != nil {
				h(rw, r)
				return
			}
			http.NotFound(rw, r)
		}))
		t.Cleanup(s.Close)
		return s.Listener.Addr().String()
	}
	plain, secure := serve("http", httptest.NewServer), serve("https", httptest.NewTLSServer)
	w.Transport = &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "tcp", plain)
		},
		DialTLSContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&tls.Dialer{Config: &tls.Config{InsecureSkipVerify: true}}).DialContext(ctx, "tcp", secure)
		},
	}
	t.Cleanup(w.CloseIdleConnections)
	return w
}

func (w *world) do(t *testing.T, k *Authorizer, url string) (int, error) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	res, _, err := k.Do(req, "repository:org/app:pull", w.RoundTrip)
	if err != nil {
		return 0, err
	}
	defer res.Body.Close()
	_, err = io.Copy(io.Discard, res.Body)
	return res.StatusCode, err
}

// wants answers 200 to one Authorization, and a challenge to all others.
func wants(header, challenge string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != header {
			w.Header().Set("WWW-Authenticate", challenge)
			w.WriteHeader(http.StatusUnauthorized)
		}
	}
}

func listOf(s Secret) []Secret {
	if s.isSet() {
		return []Secret{s}
	}
	return nil
}

func gives(token string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, `{"token":%q}`, token) }
}

// A challenge is answered with the credentials of the origin that sent it. A password goes only to that origin and its
// token server.
func TestSecretsStayWhereTheyBelong(t *testing.T) {
	t.Parallel()
	alice, bob := Secret{User: "alice", Password: "a"}, Secret{User: "bob", Password: "b"}
	secrets := map[string]Secret{
		"registry.example": alice, "other.example": bob, "port.example:443": bob,
		"registry.lan:5000": alice, "registry.lan": bob, "old.lan:80": alice,
	}
	const basic = `Basic realm="here"`
	bearer := func(realm string) string { return fmt.Sprintf(`Bearer realm=%q,service="s"`, realm) }
	for name, tt := range map[string]struct {
		url, want, challenge string
		realm                string // a token server on it
		shown                []string
		denied               bool
	}{
		"its password": {url: "https://registry.example/", want: alice.basic(), challenge: basic,
			shown: []string{"https://registry.example: " + alice.basic()}},
		"another's password": {url: "https://other.example/", want: bob.basic(), challenge: basic,
			shown: []string{"https://other.example: " + bob.basic()}},
		"none":          {url: "https://stranger.example/", want: alice.basic(), challenge: basic, denied: true},
		"another port":  {url: "https://registry.example:8443/", want: alice.basic(), challenge: basic, denied: true},
		"a longer name": {url: "https://registry.example.evil.example/", want: alice.basic(), challenge: basic, denied: true},
		"the usual port, and capitals": {url: "https://Registry.Example:443/", want: alice.basic(), challenge: basic,
			shown: []string{"https://registry.example:443: " + alice.basic()}},
		"in the clear":                    {url: "http://registry.example/", want: alice.basic(), challenge: basic, denied: true},
		"in the clear on the port of TLS": {url: "http://registry.example:443/", want: alice.basic(), challenge: basic, denied: true},
		"in the clear where it may be": {url: "http://registry.lan:5000/", want: alice.basic(), challenge: basic,
			shown: []string{"http://registry.lan:5000: " + alice.basic()}},
		"in the clear on another port": {url: "http://registry.lan:5001/", want: alice.basic(), challenge: basic, denied: true},
		"a token server elsewhere": {url: "https://registry.example/", want: "Bearer t", challenge: bearer("https://auth.example/token"), realm: "https://auth.example",
			shown: []string{"https://auth.example: " + alice.basic(), "https://registry.example: Bearer t"}},
		"a stranger with the token server of another": {url: "https://stranger.example/", want: "Bearer t", challenge: bearer("https://other.example/token"), realm: "https://other.example",
			shown: []string{"https://stranger.example: Bearer t"}},
		"a token server in the clear":         {url: "https://registry.example/", want: "Bearer t", challenge: bearer("http://registry.example:5001/token"), realm: "http://registry.example:5001", denied: true},
		"another's token server in the clear": {url: "http://registry.lan:5000/", want: "Bearer t", challenge: bearer("http://auth.example/token"), realm: "http://auth.example", denied: true},
		"a token server beside it in the clear": {url: "http://registry.lan:5000/", want: "Bearer t", challenge: bearer("http://registry.lan:5001/token"), realm: "http://registry.lan:5001",
			shown: []string{"http://registry.lan:5001: " + alice.basic(), "http://registry.lan:5000: Bearer t"}},
		"a stranger's token server in the clear": {url: "http://stranger.lan/", want: "Bearer t", challenge: bearer("http://auth.example/token"), realm: "http://auth.example",
			shown: []string{"http://stranger.lan: Bearer t"}},
		"a token server that is no URL": {url: "https://registry.example/", want: "Bearer t", challenge: bearer("/token"), denied: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, rest, _ := strings.Cut(tt.url, "://")
			at := strings.TrimSuffix(strings.ToLower(tt.url), "/")
			hosts := map[string]http.HandlerFunc{at: wants(tt.want, tt.challenge)}
			if tt.realm != "" {
				hosts[tt.realm] = gives("t")
			}
			w := newWorld(t, hosts)
			for _, registry := range []string{"registry.example", strings.TrimSuffix(rest, "/")} { // led there, and asked first
				w.shown = nil
				k := New(Config{
					Registry:  registry,
					Secrets:   func(host, _ string) ([]Secret, error) { return listOf(secrets[host]), nil },
					AllowHTTP: func(host string) bool { return host == "registry.lan:5000" },
				})
				code, err := w.do(t, k, tt.url)
				if denied := errors.Is(err, api.ErrRegistryDenied) || code == http.StatusUnauthorized; denied != tt.denied || !denied && code != http.StatusOK {
					t.Errorf("%s: %d, %v", registry, code, err)
				}
				if !slices.Equal(w.shown, tt.shown) {
					t.Errorf("%s: shown %q, want %q", registry, w.shown, tt.shown)
				}
			}
		})
	}
}

// A login that was saved with an explicit default port is found.
func TestExplicitDefaultPort(t *testing.T) {
	t.Parallel()
	s := Secret{User: "alice", Password: "a"}
	for _, url := range []string{"https://registry.example:443", "http://registry.example:80"} {
		w := newWorld(t, map[string]http.HandlerFunc{url: wants(s.basic(), `Basic realm="x"`)})
		_, host, _ := strings.Cut(url, "://")
		k := New(Config{
			Registry: host, AllowHTTP: func(h string) bool { return h == "registry.example:80" },
			Secrets: func(h, _ string) ([]Secret, error) { return listOf(map[string]Secret{host: s}[h]), nil },
		})
		if code, err := w.do(t, k, url); err != nil || code != http.StatusOK {
			t.Errorf("%s: %d, %v", url, code, err)
		}
	}
}

// A token is reused for its origin until it expires or is rejected.
func TestTokensAreCached(t *testing.T) {
	t.Parallel()
	now, asked, counts := time.Unix(1e9, 0), 0, 1
	w := newWorld(t, map[string]http.HandlerFunc{
		"https://auth.example": func(w http.ResponseWriter, r *http.Request) {
			if got := r.URL.Query()["scope"]; !slices.Equal(got, []string{"repository:org/app:pull"}) {
				t.Errorf("a token for %q", got)
			}
			asked++
			fmt.Fprintf(w, `{"access_token":"t%d","expires_in":100}`, asked)
		},
		"https://registry.example": func(w http.ResponseWriter, r *http.Request) {
			wants(fmt.Sprintf("Bearer t%d", counts), `Bearer realm="https://auth.example/token",scope="repository:org/app:pull,push"`)(w, r)
		},
	})
	k := New(Config{Registry: "registry.example", Now: func() time.Time { return now }})
	for i, step := range []struct {
		later        time.Duration
		counts, want int
	}{{0, 1, 1}, {time.Minute, 1, 1}, {0, 2, 2}, {2 * time.Minute, 3, 3}} {
		now, counts = now.Add(step.later), step.counts
		if code, err := w.do(t, k, "https://registry.example/"); err != nil || code != http.StatusOK || asked != step.want {
			t.Errorf("step %d: %d, %v, %d tokens", i, code, err, asked)
		}
	}
}

// An identity token from docker login is exchanged for an access token.
func TestIdentityToken(t *testing.T) {
	t.Parallel()
	w := newWorld(t, map[string]http.HandlerFunc{
		"https://registry.example": func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/token" {
				wants("Bearer t", `Bearer realm="https://registry.example/token",service="s"`)(w, r)
				return
			}
			if r.Method != http.MethodPost || r.FormValue("grant_type") != "refresh_token" || r.FormValue("refresh_token") != "id" || r.FormValue("service") != "s" {
				t.Errorf("%s %v", r.Method, r.Form)
			}
			gives("t")(w, r)
		},
	})
	k := New(Config{Registry: "registry.example", Secrets: func(_, _ string) ([]Secret, error) { return []Secret{{Identity: "id"}}, nil }})
	if code, err := w.do(t, k, "https://registry.example/"); err != nil || code != http.StatusOK {
		t.Errorf("%d, %v", code, err)
	}
}

// Token requests ask only for read access, including registry-specific actions such as Azure's metadata_read.
func TestScopes(t *testing.T) {
	t.Parallel()
	const pull = "repository:org/app:pull"
	for named, want := range map[string]string{
		"": pull, pull: pull, "repository:org/app:pull,push": pull, "repository:org/app:*": pull, "repository:org/app:push,delete": pull,
		"repository:org/app:metadata_read":        "repository:org/app:pull,metadata_read",
		"repository:org/app:metadata_read,delete": "repository:org/app:pull,metadata_read",
		"repository:proxy/app:pull,push":          pull + " repository:proxy/app:pull",
		"registry:catalog:*":                      pull + " registry:catalog:*",
		"repository:":                             pull + " repository:",
	} {
		if got := strings.Join(scopes(pull, named, true), " "); got != want {
			t.Errorf("%q: %q, want %q", named, got, want)
		}
	}
	form := url.Values{"scope": {pull, "repository:proxy/app:pull"}}
	at := &url.URL{Scheme: "https", Host: "auth.example", Path: "/token"}
	req, err := tokenRequest(httptest.NewRequest(http.MethodGet, "/", nil), at, form, Secret{Identity: "id"})
	if err != nil {
		t.Fatal(err)
	}
	if got := req.PostFormValue("scope"); got != pull+" repository:proxy/app:pull" {
		t.Errorf("a form asks for %q", got)
	}
}

func TestTokenServerRefuses(t *testing.T) {
	t.Parallel()
	for _, code := range []int{302, 401, 404, 429, 500} {
		w := newWorld(t, map[string]http.HandlerFunc{
			"https://registry.example": wants("", `Bearer realm="https://auth.example/token"`),
			"https://auth.example":     func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(code) },
		})
		k := New(Config{})
		k.tokens.Set(tokenKey{origin{"https", "registry.example"}, "repository:org/app:pull"}, token{header: "Bearer old", expires: time.Now().Add(time.Hour)})
		_, err := w.do(t, k, "https://registry.example/")
		var te *TokenError
		if !errors.As(err, &te) || te.Response.StatusCode != code {
			t.Errorf("%d: %v", code, err)
		}
	}
}

func FuzzAnswers(f *testing.F) {
	f.Add(`Bearer realm="https://auth.example/token",service="x",scope=repository:a:pull`)
	f.Add(`Negotiate, BASIC realm="a \"b\", c", bearer realm = x`)
	f.Add(`{"access_token":"x","expires_in":99999999999}`)
	f.Add(`{"auths":{"https://quay.io/v1/":{"auth":"YTpi"},"quay.io/org":{"identitytoken":"x"}},"credsStore":"pass"}`)
	f.Add(`{"Username":"<token>","Secret":"x"}`)
	f.Fuzz(func(t *testing.T, s string) {
		for _, c := range parseChallenges([]string{s}) {
			if c.scheme == "" || strings.ContainsAny(c.scheme, " ,=") || len(c.params) > len(s) {
				t.Errorf("%q: %q", s, c)
			}
		}
		if text, lives, err := decodeToken([]byte(s)); err == nil && (text == "" || strings.ContainsAny(text, "\r\n ") || lives <= 0 || lives > time.Hour) {
			t.Errorf("%q: %q for %v", s, text, lives)
		}
		if read, err := decodeFile([]byte(s)); err == nil {
			_, _ = findSecrets([]authFile{read}, "quay.io", "org/app", func(helperKey) (Secret, error) { return decodeHelper([]byte(s)) })
		}
	})
}
