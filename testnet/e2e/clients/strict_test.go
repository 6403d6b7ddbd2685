//go:build e2e

package clients

import (
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// guarded is a node whose user has rules, and a registry that everybody reaches as
// example.com, by a proxy that leads nowhere else.
type guarded struct {
	*fixture.Origin
	T     *testing.T
	n     *testnet.Node
	env   []string     // of clients
	asked atomic.Int64 // how often a client went to the registry
	refs  map[string]string
}

func newGuarded(t *testing.T) *guarded {
	g := &guarded{Origin: fixture.NewOrigin(t), T: t}
	l, many := fixture.UnpackableImage(t), testnet.Image{Seed: 71, Layers: []int64{1000}, Platforms: []string{"linux/amd64", "linux/arm64"}}.Lay(t)
	g.Push(l, "1")
	var index ocispec.Index
	if err := json.Unmarshal(g.Read(many, many.Root.Digest), &index); err != nil {
		t.Fatal(err)
	}
	for _, m := range index.Manifests {
		g.Send(http.MethodPut, "/v2/org/app/manifests/"+m.Digest.String(), m.MediaType, g.Read(many, m.Digest))
	}
	g.Push(many, "many")
	g.refs = map[string]string{"tag": ":1", "digest": "@" + l.Root.Digest.String(), "index": ":many", "manifest of an index": "@" + index.Manifests[0].Digest.String()}

	g.env = g.ServeAsExampleCom(&g.asked)

	address := "127.0.0.1:0"
	g.n = testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) {
		cfg.Registry = address
		cfg.Upstream.Instead = map[string]string{"example.com": g.Host, "other.example.com": g.Host}
	}).Start().Node(0)
	address = g.n.Addresses().Registry // after a restart too
	return g
}

// require says how many signatures images need.
func (g *guarded) require(signatures int) {
	g.T.Helper()
	const carol = "bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku"
	x, ctx := g.n.Primary(), g.T.Context()
	_, err := x.Actions.People.Trust(ctx, api.TrustRequest{Name: "carol", Keys: []string{carol}})
	if err == nil {
		_, err = x.Approver.Require(ctx, api.TrustRule{Images: "*", Signatures: signatures, Of: []string{"carol"}})
	}
	if err != nil {
		g.T.Fatal(err)
	}
}

// setUp writes a client's configuration.
func (g *guarded) setUp(client string, o setup.Options) {
	g.T.Helper()
	o.Registry, o.Mirror, o.Hosts = g.n.Addresses().Registry, "127.0.0.1:5005", []string{"example.com"}
	p, err := setup.For(client, o)
	if err == nil {
		err = p.Apply()
	}
	if err != nil {
		g.T.Fatal(err)
	}
}

// taker is a client that pulls example.com/org/app.
type taker struct {
	pull   func(ref string) (string, error)
	left   func() string // what it has; "": nothing
	remove func()
	// around pulls as without --strict; nil: there is no other way.
	around func(ref string) (string, error)
	// other pulls from a registry that it was not set up for.
	other func() (string, error)
}

func (g *guarded) podman() taker {
	home := g.T.TempDir()
	conf := filepath.Join(home, ".config", "containers")
	for name, text := range map[string]string{"policy.json": `{"default":[{"type":"insecureAcceptAnything"}]}`, "registries.conf": ""} {
		if err := errors.Join(os.MkdirAll(conf, 0o700), os.WriteFile(filepath.Join(conf, name), []byte(text), 0o600)); err != nil {
			g.T.Fatal(err)
		}
	}
	podman := tool.New(g.T, "podman", "--storage-driver", "vfs", "--root", filepath.Join(home, "root"), "--runroot", filepath.Join(home, "run"),
		"--tmpdir", filepath.Join(home, "tmp"), "--cgroup-manager", "cgroupfs", "--events-backend", "none")
	podman.Env = append([]string{"HOME=" + home, "XDG_CONFIG_HOME="}, g.env...)
	o := setup.Options{Root: g.T.TempDir(), User: &setup.User{Home: home, Config: filepath.Join(home, ".config")}}
	strict := o
	strict.Strict = true
	g.setUp("podman", strict)
	pull := func(ref string) (string, error) { return podman.Try("pull", "--quiet", "example.com/org/app"+ref) }
	return taker{
		pull:   pull,
		left:   func() string { return podman.Must("images", "--quiet", "--all") },
		remove: func() { podman.Must("rmi", "--all", "--force") },
		around: func(ref string) (string, error) {
			g.setUp("podman", o)
			defer g.setUp("podman", strict)
			return pull(ref)
		},
		other: func() (string, error) { return podman.Try("pull", "--quiet", "other.example.com/org/app:1") },
	}
}

func (g *guarded) containerd() taker {
	ctr := tool.StartContainerd(g.T, g.env)
	strict, plain := g.T.TempDir(), g.T.TempDir()
	g.setUp("containerd", setup.Options{Root: strict, Strict: true})
	g.setUp("containerd", setup.Options{Root: plain})
	pull := func(root, ref string) (string, error) {
		return ctr.Try("images", "pull", "--hosts-dir", filepath.Join(root, "etc", "containerd", "certs.d"), ref)
	}
	return taker{
		pull: func(ref string) (string, error) { return pull(strict, "example.com/org/app"+ref) },
		left: func() string { return ctr.Must("images", "ls", "-q") + ctr.Must("content", "ls", "-q") },
		remove: func() {
			ctr.Must(append([]string{"images", "rm", "--sync"}, strings.Fields(ctr.Must("images", "ls", "-q"))...)...)
		},
		around: func(ref string) (string, error) { return pull(plain, "example.com/org/app"+ref) },
		other:  func() (string, error) { return pull(strict, "other.example.com/org/app:1") },
	}
}

func (g *guarded) docker() taker {
	docker := tool.Docker(g.T)
	name := fixture.Localhost(g.T, g.n.Addresses().Registry) + "/example.com/org/app"
	images := func() string {
		out, _ := exec.Command("docker", "images", "--quiet", "--no-trunc", "--filter", "reference="+name).Output()
		return string(out)
	}
	remove := func() {
		for _, id := range strings.Fields(images()) {
			_ = exec.Command("docker", "rmi", "--force", id).Run()
		}
	}
	return taker{
		pull:   func(ref string) (string, error) { return docker.Try("pull", name+ref) },
		left:   images,
		remove: remove,
	}
}

// A client cannot get an image that the trust policy rejects, by any name, even though its registry is public.
func TestThreatBypass(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	for name, of := range map[string]func(*guarded) taker{"podman": (*guarded).podman, "containerd": (*guarded).containerd, "docker": (*guarded).docker} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := newGuarded(t)
			noWayAround(t, g, of(g))
		})
	}
}

func noWayAround(t *testing.T, g *guarded, c taker) {
	accepted := func(when string) {
		t.Helper()
		if out, err := c.pull(":1"); err != nil || c.left() == "" {
			t.Fatalf("%s: %v: %s", when, err, out)
		}
		c.remove()
	}
	refused := func(when string) {
		t.Helper()
		for _, what := range slices.Sorted(maps.Keys(g.refs)) {
			if out, err := c.pull(g.refs[what]); err == nil || !strings.Contains(out, "carol") {
				t.Errorf("%s, %s: %v: %s", when, what, err, out)
			}
		}
		if left := c.left(); left != "" {
			t.Errorf("%s: it has %s", when, left)
		}
	}
	accepted("without a rule")
	g.require(1)
	refused("with a rule")
	g.Set(func() {
		g.Intercept = func(w http.ResponseWriter, _ *http.Request) bool {
			w.WriteHeader(http.StatusServiceUnavailable)
			return true
		}
	})
	refused("by an old answer")
	g.Set(func() { g.Intercept = nil })
	g.n.Restart()
	refused("after a restart")
	g.require(0)
	accepted("with another rule")
	g.require(1)
	refused("with the first rule again")
	if n := g.asked.Load(); n > 0 {
		t.Errorf("the registry itself was asked %d times", n)
	}
	if c.around == nil {
		return
	}
	if out, err := c.other(); err == nil || c.left() != "" {
		t.Errorf("from a registry that was not named: %s", out)
	}
	if out, err := c.around(":1"); err != nil || c.left() == "" {
		t.Errorf("the registry cannot be reached, so this shows nothing: %v: %s", err, out)
	}
}
