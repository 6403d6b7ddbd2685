package transport

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/google/go-containerregistry/pkg/authn"
)

// keyring has a password for some hosts.
type keyring map[string]authn.Basic

func (k keyring) Resolve(r authn.Resource) (authn.Authenticator, error) {
	if b, ok := k[r.RegistryStr()]; ok {
		return &b, nil
	}
	return authn.Anonymous, nil
}

func basicOf(user, password string) string {
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(user+":"+password))
}

// If a registry redirects to another, for all requests or only for images, each gets its own credentials.
func TestRegistryRedirectCredentials(t *testing.T) {
	t.Parallel()
	alice, bob := basicOf("alice", "a"), basicOf("bob", "b")
	for _, helloToo := range []bool{true, false} {
		for _, scheme := range []string{"bearer", "basic"} {
			for _, anonymous := range []bool{true, false} {
				if scheme == "basic" && anonymous {
					continue // it has nothing to show
				}
				t.Run(fmt.Sprintf("%s/hello=%t/anonymous=%t", scheme, helloToo, anonymous), func(t *testing.T) {
					t.Parallel()
					var mu sync.Mutex
					var front, behind []string // what they were shown
					note := func(list *[]string, r *http.Request) string {
						mu.Lock()
						defer mu.Unlock()
						a := r.Header.Get("Authorization")
						if a != "" && !slices.Contains(*list, a) {
							*list = append(*list, a)
						}
						return a
					}
					b := newBuilder(t)
					root := b.manifest("amd64", b.layer("x", gzipped))
					var locked atomic.Bool
					var other string
					other = serve(t, func(w http.ResponseWriter, r *http.Request) bool {
						if !locked.Load() {
							return false
						}
						shown, want, challenge := note(&behind, r), bob, `Basic realm="x"`
						if scheme == "bearer" {
							want, challenge = "Bearer BEHIND", `Bearer realm="http://`+other+`/token",service="behind"`
						}
						switch {
						case r.URL.Path == "/token":
							fmt.Fprint(w, `{"token":"BEHIND"}`)
							return true
						case shown == want:
							return false
						}
						w.Header().Set("WWW-Authenticate", challenge)
						w.WriteHeader(http.StatusUnauthorized)
						return true
					})
					push(t, other, root, b.s)
					locked.Store(true)
					registry := serve(t, func(w http.ResponseWriter, r *http.Request) bool {
						switch shown := note(&front, r); {
						case helloToo, shown == alice && r.URL.Path != "/v2/":
							http.Redirect(w, r, "http://"+other+r.URL.Path, http.StatusTemporaryRedirect)
						case shown != alice:
							w.Header().Set("WWW-Authenticate", `Basic realm="x"`)
							w.WriteHeader(http.StatusUnauthorized)
						}
						return true
					})
					keys := keyring{registry: {Username: "alice", Password: "a"}}
					if !anonymous {
						keys[other] = authn.Basic{Username: "bob", Password: "b"}
					}
					got, err := ReadRegistry(t.Context(), registry+"/app:1.0", RegistryOptions{Keychain: keys}, newStore(t), nil)
					if err != nil {
						t.Fatal(err)
					}
					assertRoot(t, got, root)
					mu.Lock()
					defer mu.Unlock()
					if slices.Contains(behind, alice) {
						t.Errorf("the other registry was shown the password of the first: %q", behind)
					}
					if all := strings.Join(front, "\n"); strings.Contains(all, bob) || strings.Contains(all, "BEHIND") {
						t.Errorf("the first registry was shown what belongs to the other: %q", front)
					}
					if slices.Contains(behind, bob) == anonymous {
						t.Errorf("the other registry was shown %q", behind)
					}
				})
			}
		}
	}
}
