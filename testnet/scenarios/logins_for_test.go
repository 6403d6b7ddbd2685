package scenarios

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/crypto/bcrypt"

	"github.com/dockchains/dockchain/node"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// usersFile has users whose passwords are their names.
func usersFile(t testing.TB, names ...string) string {
	t.Helper()
	var lines []byte
	for _, name := range names {
		hash, err := bcrypt.GenerateFromPassword([]byte(name), bcrypt.MinCost)
		if err != nil {
			t.Fatal(err)
		}
		lines = fmt.Appendf(lines, "%s:%s\n", name, hash)
	}
	file := filepath.Join(t.TempDir(), "users")
	if err := os.WriteFile(file, lines, 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// Only listed users may pull private upstream images with the node owner's login, even if the images are cached.
// Read-only users cannot push.
func TestGuestsOfARegistry(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		private, public := fixture.NewOrigin(t), fixture.NewOrigin(t)
		l := testnet.Image{Seed: 97, Layers: []int64{5000}}.Lay(t)
		private.Push(l, "1.0")
		private.RequireLogin()
		public.Push(l, "1.0")
		n := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) {
			loggedIn(cfg)
			cfg.RegistryHtpasswd, cfg.RegistryReaders, cfg.LoginsFor = usersFile(t, "alice", "bob"), usersFile(t, "carol"), "alice"
		}).Start().Node(0)
		ask := func(user, method, path string) int {
			t.Helper()
			req, err := http.NewRequestWithContext(t.Context(), method, "http://"+n.Addresses().Registry+"/v2/"+path, http.NoBody)
			if err != nil {
				t.Fatal(err)
			}
			req.SetBasicAuth(user, user)
			res, err := http.DefaultClient.Do(req)
			if err != nil {
				t.Fatal(err)
			}
			_ = res.Body.Close()
			return res.StatusCode
		}
		layer := fixture.LayerOfSize(t, l, 5000).String()
		for _, tt := range []struct {
			user, host string
			want       int
		}{
			{"alice", private.Host, 200},
			{"bob", private.Host, 403},
			{"carol", private.Host, 403},
			{"bob", public.Host, 200},
			{"carol", public.Host, 200},
			{"mallory", public.Host, 401},
		} {
			repo := tt.host + "/org/app"
			for _, path := range []string{"/manifests/1.0", "/manifests/" + l.Root.Digest.String(), "/blobs/" + layer} {
				if got := ask(tt.user, "GET", repo+path); got != tt.want {
					t.Errorf("%s gets %d of %s, want %d", tt.user, got, repo+path, tt.want)
				}
			}
		}
		for user, want := range map[string]int{"alice": 202, "bob": 202, "carol": 403} {
			if got := ask(user, "POST", "me/app/blobs/uploads/"); got != want {
				t.Errorf("%s pushes and hears %d, want %d", user, got, want)
			}
		}
	})
}

// After a public image becomes private, guests cannot get its next version through the owner's login, even if the
// registry first reports it missing or fails.
func TestGuestsAfterItBecamePrivate(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		for _, first := range []int{http.StatusNotFound, http.StatusServiceUnavailable} {
			o := fixture.NewOrigin(t)
			o.Push(testnet.Image{Seed: 98, Layers: []int64{5000}}.Lay(t), "1.0")
			n := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) {
				loggedIn(cfg)
				cfg.RegistryHtpasswd = usersFile(t, "bob")
			}).Start().Node(0)
			pull := func() (status int, digest string) {
				t.Helper()
				req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+n.Addresses().Registry+"/v2/"+o.Host+"/org/app/manifests/1.0", http.NoBody)
				if err != nil {
					t.Fatal(err)
				}
				req.SetBasicAuth("bob", "bob")
				res, err := http.DefaultClient.Do(req)
				if err != nil {
					t.Fatal(err)
				}
				_ = res.Body.Close()
				return res.StatusCode, res.Header.Get("Docker-Content-Digest")
			}
			if got, _ := pull(); got != http.StatusOK {
				t.Fatalf("bob gets %d of a public image", got)
			}
			secret := testnet.Image{Seed: 99, Layers: []int64{5000}}.Lay(t)
			o.Push(secret, "1.0")
			o.RequireLogin()
			login, strangers := o.Intercept, 0
			o.Set(func() {
				o.Intercept = func(w http.ResponseWriter, r *http.Request) bool {
					if _, _, known := r.BasicAuth(); !known && strings.Contains(r.URL.Path, "/manifests/") {
						o.Set(func() { strangers++ })
						if strangers <= 1 {
							w.WriteHeader(first)
							return true
						}
					}
					return login(w, r)
				}
			})
			n.Restart() // rechecks which repositories are public
			if got, digest := pull(); digest == secret.Root.Digest.String() {
				t.Errorf("the registry said %d to a stranger: bob gets %d, and the private image", first, got)
			}
		}
	})
}
