//go:build e2e

package clients

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/node"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// against is a registry that has something against nodes, by path, and nothing against
// their clients.
type against struct {
	*fixture.Origin
	mu     sync.Mutex
	faults map[string]http.HandlerFunc
}

func newAgainst(t *testing.T) *against {
	a := &against{Origin: fixture.NewOrigin(t), faults: map[string]http.HandlerFunc{}}
	a.Set(func() {
		a.Intercept = func(w http.ResponseWriter, r *http.Request) bool {
			a.mu.Lock()
			fault := a.faults[r.URL.Path]
			a.mu.Unlock()
			if fault == nil || !strings.HasPrefix(r.UserAgent(), "dockchain/") {
				return false
			}
			fault(w, r)
			return true
		}
	})
	return a
}

func (a *against) fails(path string, fault http.HandlerFunc) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.faults[path] = fault
}

func status(code int) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(code) }
}

// silent says nothing until the client leaves.
func silent(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }

// mirrored gives ways to pull org/app:TAG of a registry with a node as its mirror, by the
// clients that are here.
func mirrored(t *testing.T, n *testnet.Node, registry string) map[string]func(tag string) (string, error) {
	t.Helper()
	skopeo, ctr := tool.New(t, "skopeo", "--insecure-policy"), tool.StartContainerd(t, nil)
	home := t.TempDir()
	conf := filepath.Join(home, ".config", "containers")
	if err := os.MkdirAll(conf, 0o700); err != nil {
		t.Fatal(err)
	}
	registries := fmt.Sprintf("[[registry]]\nprefix = \"quay.io\"\nlocation = %q\ninsecure = true\n[[registry.mirror]]\nlocation = %q\ninsecure = true\n", registry, n.Addresses().Registry+"/quay.io")
	if err := os.WriteFile(filepath.Join(conf, "registries.conf"), []byte(registries), 0o600); err != nil {
		t.Fatal(err)
	}
	skopeo.Env = []string{"HOME=" + home, "XDG_CONFIG_HOME="}
	root := t.TempDir()
	p, err := setup.For("containerd", setup.Options{Root: root, Registry: n.Addresses().Registry, Mirror: n.Addresses().Mirror, Hosts: []string{registry}})
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Apply(); err != nil {
		t.Fatal(err)
	}
	return map[string]func(string) (string, error){
		"skopeo": func(tag string) (string, error) {
			return skopeo.Try("copy", "docker://quay.io/org/app:"+tag, "dir:"+t.TempDir())
		},
		"ctr": func(tag string) (string, error) {
			return ctr.Try("content", "fetch", "--hosts-dir", filepath.Join(root, "etc", "containerd", "certs.d"), registry+"/org/app:"+tag)
		},
	}
}

// Clients that use the node as a mirror can still pull when the registry refuses only the node.
func TestPullsGoOnWhereTheNodeIsRefused(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	faults := map[string]http.HandlerFunc{"hangs": silent}
	for _, code := range []int{401, 403, 404, 429, 500} {
		faults[fmt.Sprint(code)] = status(code)
	}
	for name, fault := range faults {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, of := range []string{"manifest", "config", "layer"} {
				t.Run(of, func(t *testing.T) { pullThroughRefused(t, of, fault) })
			}
		})
	}
}

func pullThroughRefused(t *testing.T, of string, fault http.HandlerFunc) {
	o := newAgainst(t)
	n := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) {
		cfg.Upstream.Instead = map[string]string{"quay.io": o.Host}
		cfg.Mirror, cfg.Upstream.Stall, cfg.Door.First = "127.0.0.1:0", time.Second, 3*time.Second
	}).Start().Node(0)
	l := fixture.UnpackableImage(t)
	o.Push(l, "1")
	var layer, config digest.Digest
	for d, size := range l.Blobs {
		switch {
		case size > 200_000:
			layer = d
		case size < 10_000 && d != l.Root.Digest:
			config = d
		}
	}
	switch of {
	case "manifest":
		o.fails("/v2/org/app/manifests/1", fault)
		o.fails("/v2/org/app/manifests/"+l.Root.Digest.String(), fault)
	case "config":
		o.fails(o.BlobPath(config), fault)
	case "layer":
		o.fails(o.BlobPath(layer), fault)
	}
	for client, pull := range mirrored(t, n, o.Host) {
		began := time.Now()
		if out, err := pull("1"); err != nil {
			t.Errorf("%s: %v: %s", client, err, out)
		}
		t.Logf("%s: %s", client, time.Since(began).Round(100*time.Millisecond))
	}
}
