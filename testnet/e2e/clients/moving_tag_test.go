//go:build e2e

package clients

import (
	mathrand "math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// spell is a state of a registry in which a tag moves on.
type spell struct {
	name   string
	answer func(w http.ResponseWriter, r *http.Request) bool // nil: it is well
	away   bool                                              // nobody can ask it
}

func spells() []spell {
	return []spell{
		{name: "well"},
		{name: "slow", answer: func(_ http.ResponseWriter, r *http.Request) bool {
			late := time.NewTimer(2 * time.Second)
			defer late.Stop()
			select {
			case <-late.C:
			case <-r.Context().Done():
			}
			return false
		}},
		{name: "broken", away: true, answer: func(http.ResponseWriter, *http.Request) bool { panic(http.ErrAbortHandler) }},
		{name: "back"},
		{name: "silent", away: true, answer: func(_ http.ResponseWriter, r *http.Request) bool {
			<-r.Context().Done()
			return true
		}},
		{name: "back again"},
	}
}

// No client gets a stale image for a tag that moves between pulls, unless the registry is unreachable. In that case
// the list of pulls says so.
func TestMovingTag(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	registry := fixture.NewOrigin(t)
	n := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) {
		cfg.Mirror = "127.0.0.1:0"
		cfg.Upstream.Instead = map[string]string{"quay.io": registry.Host}
	}).Start().Node(0)
	name := fixture.Localhost(t, n.Addresses().Registry) + "/quay.io/org/app:1"
	// In this order, the first to get an old answer never has that image already: it would not pull it.
	clients := []struct {
		name string
		pull func() (string, error)
	}{{"docker", dockerPulls(t, name)}, {"podman", podmanPulls(t, name)}, {"containerd", containerdPulls(t, n)}, {"skopeo", skopeoPulls(t, name)}}
	size := 50_000 + mathrand.IntN(1_000_000) // of each version another one, which no client has from before
	for _, s := range spells() {
		registry.Set(func() {
			registry.Intercept = func(w http.ResponseWriter, r *http.Request) bool {
				isPush := r.Method != http.MethodGet && r.Method != http.MethodHead
				return !isPush && s.answer != nil && s.answer(w, r)
			}
		})
		for _, c := range clients {
			who, pull := c.name, c.pull
			size++
			l := testnet.Image{Seed: 1, Blobs: []testnet.Blob{{MediaType: ocispec.MediaTypeImageLayer, Data: fixture.TarLayer(t, size, "")}}}.Lay(t)
			registry.Push(l, "1")
			out, err := pull()
			switch isNew := strings.Contains(out, l.Root.Digest.String()); {
			case err != nil:
				t.Errorf("%s, registry %s: %v: %s", who, s.name, err, out[max(0, len(out)-400):])
			case !s.away && !isNew:
				t.Errorf("%s, registry %s: it has an image that was replaced: %s", who, s.name, out)
			case s.away && !isNew:
				all, err := n.Primary().Transfers.Pulls(t.Context(), api.PullsRequest{Limit: 1})
				if err != nil || len(all) != 1 || !strings.Contains(all[0].Why, "does not answer") {
					t.Errorf("%s, registry %s: it has an older image, and the list says %+v, %v", who, s.name, all, err)
				}
				now, err := n.Primary().Status(t.Context())
				if err != nil || len(now.RegistriesAway) != 1 || now.RegistriesAway[0].Host != "quay.io" || now.RegistriesAway[0].Old == 0 {
					t.Errorf("%s, registry %s: the node says of registries %+v, %v", who, s.name, now.RegistriesAway, err)
				}
			}
		}
	}
}

// Each of these pulls a tag and tells the digest that it got.

func dockerPulls(t *testing.T, name string) func() (string, error) {
	docker := tool.Docker(t)
	return func() (string, error) { return docker.Try("pull", name) }
}

func podmanPulls(t *testing.T, name string) func() (string, error) {
	dir := t.TempDir()
	podman := tool.New(t, "podman", "--storage-driver", "vfs", "--root", filepath.Join(dir, "root"), "--runroot", filepath.Join(dir, "run"),
		"--tmpdir", filepath.Join(dir, "tmp"), "--cgroup-manager", "cgroupfs", "--events-backend", "none")
	policy := filepath.Join(dir, "policy.json")
	if err := os.WriteFile(policy, []byte(`{"default":[{"type":"insecureAcceptAnything"}]}`), 0o600); err != nil {
		t.Fatal(err)
	}
	return func() (string, error) {
		if out, err := podman.Try("pull", "--quiet", "--signature-policy", policy, "--tls-verify=false", name); err != nil {
			return out, err
		}
		return podman.Try("image", "inspect", "--format", "{{.Digest}}", name)
	}
}

func skopeoPulls(t *testing.T, name string) func() (string, error) {
	skopeo := tool.New(t, "skopeo", "--insecure-policy")
	return func() (string, error) {
		dir := t.TempDir()
		if out, err := skopeo.Try("copy", "--src-tls-verify=false", "--preserve-digests", "docker://"+name, "oci:"+dir+":1"); err != nil {
			return out, err
		}
		b, err := os.ReadFile(filepath.Join(dir, "index.json"))
		return string(b), err
	}
}

func containerdPulls(t *testing.T, n *testnet.Node) func() (string, error) {
	ctr, root := tool.StartContainerd(t, nil), t.TempDir()
	p, err := setup.For("containerd", setup.Options{Root: root, Registry: n.Addresses().Registry, Mirror: n.Addresses().Mirror, Hosts: []string{"quay.io"}})
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Apply(); err != nil {
		t.Fatal(err)
	}
	return func() (string, error) {
		const name = "quay.io/org/app:1"
		if out, err := ctr.Try("images", "pull", "--hosts-dir", filepath.Join(root, "etc", "containerd", "certs.d"), name); err != nil {
			return out, err
		}
		return ctr.Try("images", "ls", "name=="+name)
	}
}
