package released_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/released"
)

// registryCache describes a member of a site that has cached images of another registry.
type registryCache struct {
	Home     string // its data directory
	Registry string // the registry's host, and the directory with the registry's files, named by their SHA-256

	Public, Pinned cachedImage // pulled without a login
	NodeLogin      cachedImage `json:"node_login"`   // pulled with the node's login
	ClientLogin    cachedImage `json:"client_login"` // pulled with a login that the node relayed

	// The data from 6e7a6d8 on has these in place of ClientLogin.
	RegistryFiles              string `json:"registry_files"` // an OCI layout with all of Partial
	Followed, Deleted, Refused cachedImage
	Remembered                 cachedImage // its tag has since moved to an image that is not cached
	Partial                    struct {    // half of its layer is downloaded
		cachedImage
		Size int64
	}
}

// cachedImage is an image with the tag 1.
type cachedImage struct {
	Repo   string
	User   string // the only user who may read it, whose password is the same word; "" for anyone
	Digest digest.Digest
	Blobs  []digest.Digest
}

// paths maps the paths of a pull, below the repository, to the digests of their content.
func (i cachedImage) paths() map[string]digest.Digest {
	paths := map[string]digest.Digest{"manifests/1": i.Digest, "manifests/" + i.Digest.String(): i.Digest}
	for _, d := range i.Blobs {
		paths["blobs/"+d.String()] = d
	}
	return paths
}

// checkCache checks that cached images are served from the disk, and only to clients that may read them. Each case
// starts from the release's own data, so that it cannot rely on what another case learned from the registry.
func checkCache(t *testing.T, release string, want registryCache) {
	for name, tt := range map[string]struct{ online, useLogins bool }{
		"cache with logins":            {online: true, useLogins: true},
		"cache without logins":         {online: true},
		"cache offline with logins":    {useLogins: true},
		"cache offline without logins": {},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := released.Unpack(t, release)
			for range 2 {
				c := startCache(t, dir, want, tt.online, tt.useLogins)
				c.checkPinAndCollect()
				c.checkPull(want.ClientLogin, "", false)
				c.checkPull(want.ClientLogin, "stranger", false)
				c.checkPull(want.NodeLogin, "", tt.useLogins)
				c.checkPull(want.Public, "", true)
				c.checkPull(want.Pinned, "", true)
				// The registry decides about a client's login, and its approvals do not outlast a restart.
				c.checkPull(want.ClientLogin, want.ClientLogin.User, tt.useLogins && tt.online)
				c.checkNotInPublicRepo(want.ClientLogin)
				if !tt.useLogins {
					c.checkNotInPublicRepo(want.NodeLogin)
				}
				c.transport.CloseIdleConnections()
				c.node.stop()
			}
		})
	}
}

// A cacheClient pulls through a node as containerd does.
type cacheClient struct {
	t         *testing.T
	want      registryCache
	node      *running
	scheme    string
	transport *http.Transport
}

// startCache starts the node. If useLogins is set, it relays its clients' logins and lets them use its own.
func startCache(t *testing.T, dir string, want registryCache, online, useLogins bool) cacheClient {
	t.Helper()
	c := cacheClient{t: t, want: want, scheme: "http", transport: &http.Transport{}}
	ca := filepath.Join(dir, "ca.crt")
	c.node = start(t, filepath.Join(dir, want.Home), inSite(t, dir), func(cfg *node.Config) {
		cfg.Upstream.Transport = fakeRegistry{t: t, dir: dir, cache: want, online: online, proven: new(sync.Map)}
		cfg.Upstream.Credentials = func(string) (string, string) { return want.NodeLogin.User, want.NodeLogin.User }
		if useLogins {
			cfg.RegistryCA = ca
		} else {
			cfg.LoginsFor = "none"
		}
	})
	if useLogins {
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(readFile(t, ca))
		c.scheme, c.transport.TLSClientConfig = "https", &tls.Config{RootCAs: roots}
	}
	return c
}

// inSite makes a node the member of a site, whose secret it writes into dir.
func inSite(t *testing.T, dir string) func(*node.Config) {
	t.Helper()
	secret := filepath.Join(dir, "site.secret")
	if err := os.WriteFile(secret, []byte(digest.FromString(dir).Encoded()), 0o600); err != nil {
		t.Fatal(err)
	}
	return func(cfg *node.Config) { cfg.Site.Name, cfg.Site.SecretFile = "office", secret }
}

// checkPinAndCollect checks the pin, and runs a garbage collection, which the images must survive.
func (c cacheClient) checkPinAndCollect() {
	c.t.Helper()
	client := api.NewTCPClient(c.node.Addresses().API, c.node.token)
	defer client.Close()
	got, err := client.Pins(c.t.Context())
	if err != nil || len(got.Pins) != 1 || got.Pins[0].Digest != c.want.Pinned.Digest.String() || !got.Pins[0].Whole {
		c.t.Errorf("the pins are %+v, %v, want all of %s", got.Pins, err, c.want.Pinned.Repo)
	}
	if status, b := c.node.ask(c.t, http.MethodPost, "/api/v1/gc", "{}"); status != http.StatusOK {
		c.t.Errorf("collecting garbage: status %d: %s", status, b)
	}
}

// checkPull checks that user gets all of an image if allowed is set, and otherwise no part of it.
func (c cacheClient) checkPull(i cachedImage, user string, allowed bool) {
	c.t.Helper()
	for path, d := range i.paths() {
		status, b := c.get(i.Repo+"/"+path, user)
		if (status == http.StatusOK) != allowed || allowed && digest.FromBytes(b) != d {
			c.t.Errorf("%s/%s as %q: status %d, %.200q; allowed: %t", i.Repo, path, user, status, b, allowed)
		}
	}
}

// checkNotInPublicRepo checks that the name of a public repository gives no access to the files of a private image.
func (c cacheClient) checkNotInPublicRepo(private cachedImage) {
	c.t.Helper()
	for path, d := range private.paths() {
		if _, b := c.get(c.want.Public.Repo+"/"+path, ""); digest.FromBytes(b) == d {
			c.t.Errorf("%s of %s is served in %s", path, private.Repo, c.want.Public.Repo)
		}
	}
}

func (c cacheClient) get(path, user string) (status int, body []byte) {
	c.t.Helper()
	url := fmt.Sprintf("%s://%s/v2/%s?ns=%s", c.scheme, c.node.Addresses().Registry, path, c.want.Registry)
	req, err := http.NewRequestWithContext(c.t.Context(), http.MethodGet, url, nil)
	if err != nil {
		c.t.Fatal(err)
	}
	if user != "" {
		req.SetBasicAuth(user, user)
	}
	res, err := c.transport.RoundTrip(req)
	if err != nil {
		c.t.Fatal(err)
	}
	defer res.Body.Close()
	if body, err = io.ReadAll(res.Body); err != nil {
		c.t.Fatal(err)
	}
	return res.StatusCode, body
}

// fakeRegistry answers for the registry that the images came from. It fails the test if a blob is downloaded again,
// except once without a login, which proves that a small blob is public.
type fakeRegistry struct {
	t      *testing.T
	dir    string // the release's unpacked data
	cache  registryCache
	online bool
	proven *sync.Map // by digest
}

func (f fakeRegistry) RoundTrip(r *http.Request) (*http.Response, error) {
	if !f.online || r.URL.Host != f.cache.Registry {
		return nil, errors.New("the registry is down")
	}
	w := httptest.NewRecorder()
	f.serve(w, r)
	res := w.Result()
	res.Request = r
	return res, nil
}

func (f fakeRegistry) serve(w http.ResponseWriter, r *http.Request) {
	user, _, _ := r.BasicAuth()
	for _, i := range []cachedImage{f.cache.Public, f.cache.Pinned, f.cache.NodeLogin, f.cache.ClientLogin} {
		path, ok := strings.CutPrefix(r.URL.Path, "/v2/"+i.Repo+"/")
		if !ok || i.User != "" && i.User != user {
			continue
		}
		d, ok := i.paths()[path]
		switch {
		case !ok:
			http.NotFound(w, r)
			return
		case d == i.Digest:
			w.Header().Set("Content-Type", ocispec.MediaTypeImageManifest)
		case r.Method == http.MethodGet && r.Header.Get("Range") != "bytes=0-0": // one byte is an access check
			if _, again := f.proven.LoadOrStore(d, true); again || user != "" {
				f.t.Errorf("the node downloads %s again", r.URL)
			}
		}
		w.Header().Set("Docker-Content-Digest", d.String())
		http.ServeFile(w, r, filepath.Join(f.dir, f.cache.Registry, d.Encoded()))
		return
	}
	w.Header().Set("WWW-Authenticate", `Basic realm="registry"`)
	w.WriteHeader(http.StatusUnauthorized)
}
