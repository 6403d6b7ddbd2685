package main_test

import (
	"encoding/json"
	"encoding/pem"
	"errors"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/exchange"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// guarded is a node whose user has rules, and a registry that everybody reaches as
// example.com, by a proxy that leads nowhere else.
type guarded struct {
	*origin
	n     *testnet.Node
	env   []string     // of clients
	asked atomic.Int64 // how often a client went to the registry
	refs  map[string]string
}

func newGuarded(t *testing.T) *guarded {
	g := &guarded{origin: newOrigin(t)}
	l, many := unpackable(t), testnet.Image{Seed: 71, Layers: []int64{1000}, Platforms: []string{"linux/amd64", "linux/arm64"}}.Lay(t)
	g.push(l, "1")
	var index ocispec.Index
	if err := json.Unmarshal(g.read(many, many.Root.Digest), &index); err != nil {
		t.Fatal(err)
	}
	for _, m := range index.Manifests {
		g.send(http.MethodPut, "/v2/org/app/manifests/"+m.Digest.String(), m.MediaType, g.read(many, m.Digest))
	}
	g.push(many, "many")
	g.refs = map[string]string{"tag": ":1", "digest": "@" + l.Root.Digest.String(), "index": ":many", "manifest of an index": "@" + index.Manifests[0].Digest.String()}

	g.env = g.reached(&g.asked)

	address := "127.0.0.1:0"
	g.n = testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) {
		cfg.Registry = address
		cfg.Upstream.Instead = map[string]string{"example.com": g.host, "other.example.com": g.host}
	}).Start().Node(0)
	address = g.n.Addresses().Registry // after a restart too
	return g
}

// reached has clients get to the registry as example.com, and gives them the environment for
// it. asked counts how often they do.
func (o *origin) reached(asked *atomic.Int64) (env []string) {
	tls := httptest.NewTLSServer(o.srv.Config.Handler)
	o.t.Cleanup(tls.Close)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if host, _, _ := net.SplitHostPort(r.Host); r.Method != http.MethodConnect || !strings.HasSuffix("."+host, ".example.com") {
			http.Error(w, "there is no "+r.Host, http.StatusBadGateway)
			return
		}
		asked.Add(1)
		tunnel(w, tls.Listener.Addr().String())
	}))
	o.t.Cleanup(proxy.Close)
	certificate := filepath.Join(o.t.TempDir(), "ca.pem")
	if err := os.WriteFile(certificate, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: tls.Certificate().Raw}), 0o600); err != nil {
		o.t.Fatal(err)
	}
	for _, name := range []string{"HTTP_PROXY", "http_proxy", "HTTPS_PROXY", "https_proxy"} {
		env = append(env, name+"="+proxy.URL)
	}
	return append(env, "NO_PROXY=", "no_proxy=", "SSL_CERT_FILE="+certificate)
}

// tunnel joins a client that said CONNECT with an address.
func tunnel(w http.ResponseWriter, addr string) {
	there, err := net.Dial("tcp", addr)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	defer there.Close()
	w.WriteHeader(http.StatusOK)
	here, buf, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}
	defer here.Close()
	go func() { _, _ = io.Copy(there, buf); _ = there.Close() }()
	_, _ = io.Copy(here, there)
}

// require says how many signatures images need.
func (g *guarded) require(signatures int) {
	g.t.Helper()
	const carol = "bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku"
	x, ctx := g.n.Exchange(), g.t.Context()
	_, err := x.Trust(ctx, exchange.TrustRequest{Name: "carol", Keys: []string{carol}})
	if err == nil {
		_, err = x.Require(ctx, exchange.TrustRule{Images: "*", Signatures: signatures, Of: []string{"carol"}})
	}
	if err != nil {
		g.t.Fatal(err)
	}
}

// setUp writes a client's configuration.
func (g *guarded) setUp(client string, o setup.Options) {
	g.t.Helper()
	o.Registry, o.Mirror, o.Hosts = g.n.Addresses().Registry, "127.0.0.1:5005", []string{"example.com"}
	p, err := setup.For(client, o)
	if err == nil {
		err = p.Apply()
	}
	if err != nil {
		g.t.Fatal(err)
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
	home := g.t.TempDir()
	conf := filepath.Join(home, ".config", "containers")
	for name, text := range map[string]string{"policy.json": `{"default":[{"type":"insecureAcceptAnything"}]}`, "registries.conf": ""} {
		if err := errors.Join(os.MkdirAll(conf, 0o700), os.WriteFile(filepath.Join(conf, name), []byte(text), 0o600)); err != nil {
			g.t.Fatal(err)
		}
	}
	podman := newClient(g.t, "podman", "--storage-driver", "vfs", "--root", filepath.Join(home, "root"), "--runroot", filepath.Join(home, "run"),
		"--tmpdir", filepath.Join(home, "tmp"), "--cgroup-manager", "cgroupfs", "--events-backend", "none")
	podman.env = append([]string{"HOME=" + home, "XDG_CONFIG_HOME="}, g.env...)
	o := setup.Options{Root: g.t.TempDir(), User: &setup.User{Home: home, Config: filepath.Join(home, ".config")}}
	strict := o
	strict.Strict = true
	g.setUp("podman", strict)
	pull := func(ref string) (string, error) { return podman.try("pull", "--quiet", "example.com/org/app"+ref) }
	return taker{
		pull:   pull,
		left:   func() string { return podman.must("images", "--quiet", "--all") },
		remove: func() { podman.must("rmi", "--all", "--force") },
		around: func(ref string) (string, error) {
			g.setUp("podman", o)
			defer g.setUp("podman", strict)
			return pull(ref)
		},
		other: func() (string, error) { return podman.try("pull", "--quiet", "other.example.com/org/app:1") },
	}
}

func (g *guarded) containerd() taker {
	ctr := startContainerd(g.t, g.env)
	strict, plain := g.t.TempDir(), g.t.TempDir()
	g.setUp("containerd", setup.Options{Root: strict, Strict: true})
	g.setUp("containerd", setup.Options{Root: plain})
	pull := func(root, ref string) (string, error) {
		return ctr.try("images", "pull", "--hosts-dir", filepath.Join(root, "etc", "containerd", "certs.d"), "--snapshotter", "native", ref)
	}
	return taker{
		pull: func(ref string) (string, error) { return pull(strict, "example.com/org/app"+ref) },
		left: func() string { return ctr.must("images", "ls", "-q") + ctr.must("content", "ls", "-q") },
		remove: func() {
			ctr.must(append([]string{"images", "rm", "--sync"}, strings.Fields(ctr.must("images", "ls", "-q"))...)...)
		},
		around: func(ref string) (string, error) { return pull(plain, "example.com/org/app"+ref) },
		other:  func() (string, error) { return pull(strict, "other.example.com/org/app:1") },
	}
}

// startContainerd starts one that is nobody else's, within a place.
func startContainerd(t *testing.T, env []string, within ...string) client {
	t.Helper()
	ctr, containerd := newClient(t, "ctr"), newClient(t, "containerd")
	if os.Geteuid() != 0 {
		t.Fatal("containerd needs root")
	}
	dir, err := os.MkdirTemp("", "dockchain-ctr-") // short: its sockets are in it
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	socket, config := filepath.Join(dir, "c.sock"), filepath.Join(dir, "config.toml")
	text := "version = 2\nroot = \"" + dir + "/root\"\nstate = \"" + dir + "/state\"\ndisabled_plugins = [\"io.containerd.grpc.v1.cri\"]\n" +
		"[grpc]\naddress = \"" + socket + "\"\n[ttrpc]\naddress = \"" + socket + ".ttrpc\"\n"
	if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	var said strings.Builder
	line := slices.Concat(within, []string{containerd.path, "--config", config})
	cmd := exec.Command(line[0], line[1:]...)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), env...), &said, &said
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait()
		if t.Failed() {
			t.Logf("containerd said %s", said.String())
		}
	})
	line = slices.Concat(within, []string{ctr.path, "--address", socket})
	ctr.path, ctr.args, ctr.env = line[0], line[1:], env
	testnet.AwaitNil(t, "containerd", func() error {
		_, err := ctr.try("version")
		return err
	})
	return ctr
}

func (g *guarded) docker() taker {
	docker := newDocker(g.t)
	name := local(g.t, g.n.Addresses().Registry) + "/example.com/org/app"
	images := func() string {
		out, _ := exec.Command("docker", "images", "--quiet", "--no-trunc", "--filter", "reference="+name).Output()
		return string(out)
	}
	remove := func() {
		for _, id := range strings.Fields(images()) {
			_ = exec.Command("docker", "rmi", "--force", id).Run()
		}
	}
	g.t.Cleanup(remove)
	return taker{
		pull:   func(ref string) (string, error) { return docker.try("pull", name+ref) },
		left:   images,
		remove: remove,
	}
}

// What the rules refuse does not arrive, whatever it is asked for by, though its registry
// would give it to anybody.
func TestNoWayAround(t *testing.T) {
	t.Parallel()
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
	g.set(func() {
		g.before = func(w http.ResponseWriter, _ *http.Request) bool {
			w.WriteHeader(http.StatusServiceUnavailable)
			return true
		}
	})
	refused("by an old answer")
	g.set(func() { g.before = nil })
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
