package httpapi

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// X-Forwarded headers are trusted only for configured host names.
func TestBehindProxy(t *testing.T) {
	t.Parallel()
	var got *http.Request
	h := Door{Hosts: []string{"hub.example"}}.Clients(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { got = r }))
	for _, c := range []struct{ host, forwardedHost, proto, want string }{
		{"hub.example", "", "https", "https://hub.example"},
		{"localhost:5000", "hub.example:8443", "https", "https://hub.example:8443"},
		{"127.0.0.1:5000", "hub.example, inner", "HTTPS, http", "https://hub.example"},
		{"hub.example", "", "", "://hub.example"},
		{"hub.example", "", "javascript", "://hub.example"},
		{"localhost:5000", "", "https", "://localhost:5000"},
		{"localhost:5000", "evil.example", "https", "://localhost:5000"},
	} {
		r := httptest.NewRequest(http.MethodGet, "/v2/", nil)
		r.Host = c.host
		r.Header.Set("X-Forwarded-Host", c.forwardedHost)
		r.Header.Set("X-Forwarded-Proto", c.proto)
		got = nil
		h.ServeHTTP(httptest.NewRecorder(), r)
		if got == nil || got.URL.Scheme+"://"+got.Host != c.want {
			t.Errorf("%+v: %+v", c, got)
		}
	}
}

// Each kind of missing login gets a fitting hint.
func TestLoginHint(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "users")
	writeUsers(t, path, "alice:"+hashOf(t, "secret")+"\n", time.Now())
	users, err := LoadUsers(path)
	if err != nil {
		t.Fatal(err)
	}
	h := Door{Users: users}.Clients(http.NotFoundHandler())
	for _, c := range []struct{ authorization, user, password, want string }{
		{"", "", "", "needs a login: "},
		{"basic", "", "", "needs a login: "}, // podman and skopeo
		{"Bearer abc", "", "", "needs a login: "},
		{"basic", "", "token", "not a token: "},
		{"basic", "<token>", "token", "not a token: "},
		{"basic", "alice", "", "needs the password of alice: "},
		{"basic", "alice", "typo", "password is wrong: "},
		{"basic", "bob", "secret", "password is wrong: "},
	} {
		r := httptest.NewRequest(http.MethodGet, "/v2/", nil)
		r.Host = "localhost:5000"
		if c.authorization == "basic" {
			r.SetBasicAuth(c.user, c.password)
		} else if c.authorization != "" {
			r.Header.Set("Authorization", c.authorization)
		}
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		if w.Code != http.StatusUnauthorized || !strings.Contains(w.Body.String(), c.want+"docker login localhost:5000") {
			t.Errorf("%+v: %d %s", c, w.Code, w.Body)
		}
	}
}
