package push

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	memregistry "github.com/google/go-containerregistry/pkg/registry"
	"github.com/opencontainers/go-digest"
)

const ownRepo = "alice/dockchain"

// A fault may answer a request of some kind in place of the registry, and reports whether it has.
type fault func(kind string, w http.ResponseWriter, r *http.Request) bool

// A fake is a TLS registry with a token server, on an in-memory network. The user "writer" may push, "reader" may only
// pull, and others have a wrong password. The token server denies a token that names the repository "secret/app".
type fake struct {
	t         *testing.T
	transport *http.Transport

	mu       sync.Mutex
	fault    fault
	repos    map[string]http.Handler
	tokens   map[string][]string // the scopes of valid tokens
	requests []string            // their kinds
	hosts    map[string]bool
	opened   int // calls of Open for layers
}

// run runs test in virtual time, logged in as "writer", once for each version of HTTP.
func run(t *testing.T, name string, test func(t *testing.T, f *fake)) {
	for _, version := range []string{"http1", "http2"} {
		t.Run(name+"/"+version, func(t *testing.T) {
			root := t.TempDir()
			for _, env := range []string{"HOME", "DOCKER_CONFIG", "XDG_RUNTIME_DIR", "XDG_CONFIG_HOME"} {
				t.Setenv(env, filepath.Join(root, env))
			}
			t.Setenv("REGISTRY_AUTH_FILE", "")
			t.Setenv("DOCKER_AUTH_CONFIG", authFile("example.com", "writer"))
			synctest.Test(t, func(t *testing.T) { test(t, newFake(t, version == "http2")) })
		})
	}
}

func authFile(host, user string) string {
	return fmt.Sprintf(`{"auths":{%q:{"auth":%q}}}`, host, base64.StdEncoding.EncodeToString([]byte(user+":password")))
}

// saveLogin writes an auth file below the folder that the variable env names.
func saveLogin(t *testing.T, env, name, content string) {
	path := filepath.Join(os.Getenv(env), name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}

func newFake(t *testing.T, http2 bool) *fake {
	f := &fake{t: t, repos: map[string]http.Handler{}, tokens: map[string][]string{}, hosts: map[string]bool{}}
	f.transport = serveInMemory(t, f, http2)
	return f
}

func (f *fake) open() *Repository { return f.openAt("example.com") }

func (f *fake) openAt(host string) *Repository {
	r, err := open(host+"/"+ownRepo, "test", f.transport)
	if err != nil {
		f.t.Fatal(err)
	}
	return r
}

func kindOf(r *http.Request) string {
	switch path := r.URL.Path; {
	case path == "/v2/":
		return "ping"
	case path == "/token":
		return "token"
	case r.URL.Query().Has("mount"):
		return "mount"
	case strings.HasSuffix(path, "/tags/list"):
		return "tags"
	case strings.Contains(path, "/manifests/"):
		return "manifest"
	}
	return r.Method
}

func (f *fake) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	kind := kindOf(r)
	f.mu.Lock()
	f.requests = append(f.requests, kind)
	f.hosts[r.Host] = true
	fault := f.fault
	f.mu.Unlock()
	if fault != nil && fault(kind, w, r) {
		return
	}
	f.serve(w, r)
}

func (f *fake) serve(w http.ResponseWriter, r *http.Request) {
	kind := kindOf(r)
	if kind == "token" {
		f.issueToken(w, r)
		return
	}
	repo, action := "", "pull"
	if parts := strings.Split(r.URL.Path, "/"); len(parts) > 3 {
		repo = parts[2] + "/" + parts[3]
	}
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		action = "push"
	}
	from, mounted := r.URL.Query().Get("from"), r.URL.Query().Get("mount")
	if !f.allows(r, repo, action) || (kind == "mount" && !f.allows(r, from, "pull")) {
		_, _ = io.Copy(io.Discard, r.Body)
		w.Header().Set("WWW-Authenticate", `Bearer realm="https://auth.example.com/token",service="fake"`)
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	if kind == "mount" {
		if blob := f.call(http.MethodGet, from, "blobs/"+mounted, nil); blob.Code == http.StatusOK {
			f.add(repo, blob.Body.Bytes())
			w.WriteHeader(http.StatusCreated)
			return
		}
		r.URL.RawQuery = ""
	}
	body, err := io.ReadAll(r.Body) // the library would read it under a lock, which stops virtual time
	if err != nil {
		return
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	f.repo(repo).ServeHTTP(w, r)
}

func (f *fake) issueToken(w http.ResponseWriter, r *http.Request) {
	user, _, _ := r.BasicAuth()
	asked := r.URL.Query()["scope"]
	if (user != "writer" && user != "reader") || slices.Contains(asked, "repository:secret/app:pull") {
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	var scopes []string
	for _, scope := range asked {
		parts := strings.Split(scope, ":")
		for action := range strings.SplitSeq(parts[2], ",") {
			if action == "pull" || user == "writer" {
				scopes = append(scopes, parts[1]+":"+action)
			}
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	token := fmt.Sprintf("token-%d-%d", len(f.requests), len(f.tokens))
	f.tokens["Bearer "+token] = scopes
	fmt.Fprintf(w, `{"token":%q,"expires_in":300}`, token)
}

func (f *fake) allows(r *http.Request, repo, action string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Contains(f.tokens[r.Header.Get("Authorization")], repo+":"+action)
}

func (f *fake) expireTokens() {
	f.mu.Lock()
	defer f.mu.Unlock()
	clear(f.tokens)
}

// repo returns the storage of one repository. The library's registry shares blobs among all of its own.
func (f *fake) repo(name string) http.Handler {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.repos[name] == nil {
		f.repos[name] = memregistry.New(memregistry.Logger(log.New(io.Discard, "", 0)))
	}
	return f.repos[name]
}

// call asks the storage directly.
func (f *fake) call(method, repo, path string, body []byte) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	f.repo(repo).ServeHTTP(w, httptest.NewRequest(method, "/v2/"+repo+"/"+path, bytes.NewReader(body)))
	return w
}

// add stores blobs in repo, and gives it a tag.
func (f *fake) add(repo string, blobs ...[]byte) {
	for _, data := range blobs {
		f.call(http.MethodPost, repo, "blobs/uploads/?digest="+digest.FromBytes(data).String(), data)
	}
	f.call(http.MethodPut, repo, "manifests/other", []byte("{}"))
}

func (f *fake) setFault(fault fault) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.fault = fault
}

// fail lets answer handle the first n requests of a kind.
func (f *fake) fail(kind string, n int, answer http.HandlerFunc) {
	f.setFault(func(got string, w http.ResponseWriter, r *http.Request) bool {
		isHit := got == kind && f.count(kind) <= n
		if isHit {
			answer(w, r)
		}
		return isHit
	})
}

const always = 1 << 30

func status(code int) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		w.WriteHeader(code)
	}
}

func silence(_ http.ResponseWriter, r *http.Request) {
	_, _ = io.Copy(io.Discard, r.Body)
	<-r.Context().Done()
	panic(http.ErrAbortHandler)
}

func (f *fake) count(kind string) (n int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, got := range f.requests {
		if got == kind {
			n++
		}
	}
	return n
}

func (f *fake) wantCounts(want map[string]int) {
	f.t.Helper()
	for kind, n := range want {
		if got := f.count(kind); got != n {
			f.t.Errorf("got %d requests of kind %s, want %d", got, kind, n)
		}
	}
}

func layerData(i int) []byte { return fmt.Appendf(nil, "layer %d", i) }

// image returns an image with the layers from first to last, which do not count as in memory.
func (f *fake) image(first, last int) Image {
	img := Image{Tag: fmt.Sprint("v", first), Manifest: fmt.Appendf(nil, `{"last":%d}`, last)}
	for i := first; i <= last; i++ {
		b := BlobOf(layerData(i))
		img.Blobs = append(img.Blobs, Blob{Digest: b.Digest, Size: b.Size, Open: func() (io.ReadCloser, error) {
			f.mu.Lock()
			defer f.mu.Unlock()
			f.opened++
			return b.Open()
		}})
	}
	return img
}

// mustPush pushes img, and checks that the registry has all of it.
func (f *fake) mustPush(r *Repository, img Image) {
	f.t.Helper()
	if err := r.Push(f.t.Context(), img); err != nil {
		f.t.Errorf("Push = %v, want success", err)
		return
	}
	for _, b := range img.Blobs {
		if got := f.call(http.MethodGet, ownRepo, "blobs/"+b.Digest.String(), nil); got.Code != http.StatusOK {
			f.t.Errorf("the registry lacks the blob %s", b.Digest)
		}
	}
	if got := f.call(http.MethodGet, ownRepo, "manifests/"+img.Tag, nil); !bytes.Equal(got.Body.Bytes(), img.Manifest) {
		f.t.Errorf("the tag has %s, want %s", got.Body, img.Manifest)
	}
}
