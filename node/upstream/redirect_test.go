package upstream

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"
)

// seen notes what hosts are shown.
type seen struct {
	mu   sync.Mutex
	list []string
}

func (s *seen) note(r *http.Request) {
	if a := r.Header.Get("Authorization"); a != "" {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.list = append(s.list, a)
	}
}

func (s *seen) has(secret string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return strings.Contains(strings.Join(s.list, "\n"), secret)
}

func basicOf(user, password string) string {
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(user+":"+password))
}

// When a registry redirects to another, each gets only its own password or token, and the pull succeeds.
func TestRedirectToAnotherRegistry(t *testing.T) {
	t.Parallel()
	content := []byte("content")
	alice, bob := basicOf("alice", "a"), basicOf("bob", "b")
	for name, tt := range map[string]struct {
		bob    bool   // docker login left something for the other
		basic  bool   // the other wants a password
		fronts string // what the first one wants
	}{
		"token, anonymous":                {fronts: "basic"},
		"token, its own login":            {fronts: "basic", bob: true},
		"password, its own login":         {fronts: "basic", bob: true, basic: true},
		"token behind token":              {fronts: "bearer", bob: true},
		"password behind token":           {fronts: "bearer", bob: true, basic: true},
		"token behind an open registry":   {fronts: ""},
		"password behind an open one":     {fronts: "", bob: true, basic: true},
		"token behind token, anonymous":   {fronts: "bearer"},
		"token behind open, with a login": {fronts: "", bob: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var front, behind seen
			var behindHost, frontHost string
			other := serve(t, func(w http.ResponseWriter, r *http.Request) {
				behind.note(r)
				want, challenge := "Bearer BEHIND", fmt.Sprintf(`Bearer realm="http://%s/token",service="behind",scope="repository:renamed/app:pull"`, behindHost)
				if tt.basic {
					want, challenge = bob, `Basic realm="behind"`
				}
				switch {
				case r.URL.Path == "/token":
					if scope := r.URL.Query().Get("scope"); scope != "repository:renamed/app:pull" {
						t.Errorf("a token for %q", scope)
					}
					if got := r.Header.Get("Authorization"); (got == bob) != tt.bob {
						t.Errorf("asked for a token with %q", got)
					}
					fmt.Fprint(w, `{"token":"BEHIND"}`)
				case r.Header.Get("Authorization") != want:
					w.Header().Set("WWW-Authenticate", challenge)
					w.WriteHeader(http.StatusUnauthorized)
				case strings.Contains(r.URL.Path, "/blobs/"):
					http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(content))
				default:
					w.Header().Set("Docker-Content-Digest", digest.FromString(manifest).String())
					giveManifest(w)
				}
			})
			behindHost = other.Host
			ref := serve(t, func(w http.ResponseWriter, r *http.Request) {
				front.note(r)
				want := map[string]string{"basic": alice, "bearer": "Bearer FRONT"}[tt.fronts]
				switch {
				case r.URL.Path == "/token":
					fmt.Fprint(w, `{"token":"FRONT"}`)
				case want != "" && r.Header.Get("Authorization") != want:
					w.Header().Set("WWW-Authenticate", map[string]string{"basic": `Basic realm="x"`, "bearer": `Bearer realm="http://` + frontHost + `/token"`}[tt.fronts])
					w.WriteHeader(http.StatusUnauthorized)
				default:
					http.Redirect(w, r, "http://"+behindHost+strings.Replace(r.URL.Path, "/org/", "/renamed/", 1), http.StatusTemporaryRedirect)
				}
			})
			frontHost = ref.Host
			c := newClient(t, Config{Credentials: func(host string) (string, string) {
				switch {
				case host == frontHost:
					return "alice", "a"
				case host == behindHost && tt.bob:
					return "bob", "b"
				}
				return "", ""
			}})
			for range 2 { // without and with tokens at hand
				if d, err := c.Head(t.Context(), ref); err != nil || d != digest.FromString(manifest) {
					t.Errorf("head: %s, %v", d, err)
				}
				if _, b, err := c.Manifest(t.Context(), ref); err != nil || string(b) != manifest {
					t.Errorf("manifest: %q, %v", b, err)
				}
				body, err := c.Blob(t.Context(), ref, digest.FromBytes(content), 2, 7)
				if err != nil {
					t.Fatalf("blob: %v", err)
				}
				if b, err := io.ReadAll(body); err != nil || string(b) != "ntent" {
					t.Errorf("blob: %q, %v", b, err)
				}
				_ = body.Close()
			}
			if behind.has(alice) || behind.has("FRONT") {
				t.Errorf("the other registry was shown %q", behind.list)
			}
			if front.has(bob) || front.has("BEHIND") {
				t.Errorf("the first registry was shown %q", front.list)
			}
		})
	}
}

// A configured mirror gets its own password.
func TestInsteadHasItsOwnPassword(t *testing.T) {
	t.Parallel()
	var mirror seen
	ref := serve(t, func(w http.ResponseWriter, r *http.Request) {
		mirror.note(r)
		if r.Header.Get("Authorization") != basicOf("bob", "b") {
			w.Header().Set("WWW-Authenticate", `Basic realm="mirror"`)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		giveManifest(w)
	})
	for _, host := range []string{"docker.io", "index.docker.io", "registry-1.docker.io", "quay.io"} {
		c := newClient(t, Config{
			Instead: map[string]string{"docker.io": ref.Host, "quay.io": ref.Host},
			Credentials: func(host string) (string, string) {
				if host == ref.Host {
					return "bob", "b"
				}
				return "alice", "a"
			},
		})
		if _, _, err := c.Manifest(t.Context(), Ref{Host: host, Repo: "org/app", Tag: "1.0"}); err != nil {
			t.Errorf("%s: %v", host, err)
		}
	}
	if mirror.has(basicOf("alice", "a")) {
		t.Error("the mirror was shown the password of the registry that it stands for")
	}
}
