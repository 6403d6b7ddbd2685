//go:build e2e

package network

import (
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"golang.org/x/crypto/bcrypt"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
	"github.com/dockchains/dockchain/testnet/netns"
)

// A serveLab is a local network with one node, and machines that have none. Outside are two
// registries of Debian's docker-registry: one for anybody, which also stands for Docker Hub, and one
// with a login, which the node's user has.
type serveLab struct {
	*roadLab
	node          *testnet.Process
	at            *netns.Place // of the node
	hub           *testnet.Gate
	open, private string // the registries' names
}

func newServeLab(t *testing.T) *serveLab {
	t.Helper()
	l := &serveLab{roadLab: newRoadLab(t)}
	var outside [2]*netns.Place
	for i := range outside {
		p, err := l.Public(netns.Link{})
		if err != nil {
			t.Fatal(err)
		}
		outside[i] = p
	}
	var err error
	if l.at, err = l.Home(netns.Cone, netns.Link{}); err != nil {
		t.Fatal(err)
	}
	l.open, l.private = outside[0].Addr.String(), outside[1].Addr.String()
	l.hub = &testnet.Gate{To: fixture.ServeDockerRegistry(t, t.TempDir(), "")}
	l.serve(outside[0], l.open+":80", l.hub)
	l.serve(outside[1], l.private+":80", &testnet.Gate{To: fixture.ServeDockerRegistry(t, t.TempDir(), registryUsers(t))})
	return l
}

// registryUsers has docker-registry give nothing but to alice, whose password is secret.
func registryUsers(t *testing.T) string {
	t.Helper()
	hash, err := bcrypt.GenerateFromPassword([]byte("secret"), bcrypt.MinCost)
	if err != nil {
		t.Fatal(err)
	}
	users := filepath.Join(t.TempDir(), "users")
	if err := os.WriteFile(users, append([]byte("alice:"), hash...), 0o600); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("auth:\n  htpasswd:\n    realm: team\n    path: %s\n", users)
}

// dockerLogin is what docker login leaves of alice.
func dockerLogin(host string) string {
	return fmt.Sprintf(`{"auths":{%q:{"auth":%q}}}`, host, base64.StdEncoding.EncodeToString([]byte("alice:secret")))
}

func (l *serveLab) file(name, text string) string {
	l.t.Helper()
	path := filepath.Join(l.t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		l.t.Fatal(err)
	}
	return path
}

func (l *serveLab) serve(p *netns.Place, addr string, h http.Handler) {
	l.t.Helper()
	listener, err := p.Listen(addr)
	if err != nil {
		l.t.Fatal(err)
	}
	server := &http.Server{Handler: h, ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(listener) }() // until it is closed
	l.t.Cleanup(func() { _ = server.Close() })
}

// start starts the node, on its usual ports.
func (l *serveLab) start(served ...string) {
	l.t.Helper()
	config := fmt.Sprintf("[upstream]\ninsecure = [%q, %q]\n[upstream.instead]\n\"docker.io\" = %q\n", l.open, l.private, l.open)
	within := append(l.at.Within(), "env", "DOCKER_CONFIG="+filepath.Dir(l.file("config.json", dockerLogin(l.private))))
	args := []string{"--config", l.file("config.toml", config), "--registry", "127.0.0.1:5000", "--mainline-dht=false"}
	for _, r := range served {
		args = append(args, "--serve", r)
	}
	l.node = testnet.RunWithin(l.t, within, l.bin, testnet.Home(l.t), args...)
}

func (l *serveLab) machine() *netns.Place {
	l.t.Helper()
	p, err := l.at.Neighbour()
	if err != nil {
		l.t.Fatal(err)
	}
	return p
}

// push gives a registry an image.
func (l *serveLab) push(layout *testnet.Layout, gate, name string, args ...string) {
	l.t.Helper()
	args = append([]string{"copy", "--preserve-digests", "--dest-tls-verify=false"}, args...)
	tool.New(l.t, "skopeo", "--insecure-policy").Must(append(args, "oci:"+layout.Dir, "docker://"+gate+"/"+name)...)
}

// ask sends a request from a place.
func (l *serveLab) ask(from *netns.Place, method, url string) (status int, body string) {
	l.t.Helper()
	client := &http.Client{Transport: &http.Transport{DialContext: from.DialContext, DisableKeepAlives: true}}
	ctx, cancel := context.WithTimeout(l.t.Context(), testnet.Patience)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, url, http.NoBody)
	if err != nil {
		l.t.Fatal(err)
	}
	req.Header.Set("Accept", "application/vnd.oci.image.manifest.v1+json")
	res, err := client.Do(req)
	if err != nil {
		l.t.Fatal(err)
	}
	defer res.Body.Close()
	b, err := io.ReadAll(res.Body)
	if err != nil {
		l.t.Fatal(err)
	}
	return res.StatusCode, string(b)
}

// layered is an image with a layer that no other size has.
func layered(t *testing.T, size int) *testnet.Layout {
	t.Helper()
	return testnet.Image{Seed: uint64(size), Blobs: []testnet.Blob{{MediaType: ocispec.MediaTypeImageLayer, Data: fixture.TarLayer(t, size, "")}}}.Lay(t)
}

// TestServedMachines: machines without a node pull public images through one, and get nothing else.
func TestServedMachines(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	l := newServeLab(t)
	public, secret, pushed, released := layered(t, 300_000), layered(t, 310_000), layered(t, 320_000), layered(t, 330_000)
	l.push(public, l.hub.To, "library/app:1")
	inside, outside := l.machine(), l.machine()
	l.start(inside.Inside.String())
	node := l.at.Inside.String()
	own := tool.New(t, l.at.Within()[0], append(l.at.Within()[1:], testenv.Program(t, "skopeo"), "--insecure-policy")...)
	own.Must("copy", "--preserve-digests", "--dest-tls-verify=false", "--dest-creds", "alice:secret", "oci:"+secret.Dir, "docker://"+l.private+"/team/api:1")
	own.Must("copy", "--preserve-digests", "--dest-tls-verify=false", "oci:"+pushed.Dir, "docker://localhost:5000/me/draft:1")
	if _, err := l.node.Publish(t.Context(), api.PublishRequest{Source: "oci:" + released.Dir, As: "me/app:1"}, nil); err != nil {
		t.Fatal(err)
	}
	// This node's user has the image of the team: it is on the disk.
	own.Must("copy", "--src-tls-verify=false", "docker://localhost:5000/"+l.private+"/team/api:1", "oci:"+t.TempDir()+":x")

	t.Run("setup", func(t *testing.T) { l.setUp(t, inside, public) })
	t.Run("docker in docker", func(t *testing.T) { l.inner(t, inside, public.Root.Digest.String()) })
	if out, err := l.client(t, outside, l.bin).Try("setup", "docker", "--root", t.TempDir(), "--node", node); err == nil || !strings.Contains(out, "does not serve this machine") {
		t.Errorf("a setup outside of the range: %v: %s", err, out)
	}
	for _, tt := range []struct {
		method, path string
		want         int
	}{
		{"GET", "/v2/", 200},
		{"GET", "/v2/me/app/manifests/1", 200},
		{"GET", "/v2/me/app/blobs/" + fixture.LargestBlob(released).String(), 200},
		{"GET", "/v2/me/draft/manifests/1", 404},
		{"GET", "/v2/me/draft/manifests/" + pushed.Root.Digest.String(), 404},
		{"GET", "/v2/me/app/blobs/" + fixture.LargestBlob(pushed).String(), 404},
		{"GET", "/v2/" + l.private + "/team/api/manifests/1", 403},
		{"GET", "/v2/" + l.private + "/team/api/manifests/" + secret.Root.Digest.String(), 403},
		{"GET", "/v2/" + l.private + "/team/api/blobs/" + fixture.LargestBlob(secret).String(), 403},
		{"GET", "/v2/" + l.open + "/library/app/blobs/" + fixture.LargestBlob(secret).String(), 404},
		{"GET", "/v2/me/app/blobs/" + fixture.LargestBlob(secret).String(), 404},
		{"GET", "/v2/127.0.0.1:5000/me/draft/manifests/1", 403},
		{"PUT", "/v2/me/app/manifests/1", 403},
		{"DELETE", "/v2/me/app/manifests/1", 403},
		{"POST", "/v2/me/app/blobs/uploads/", 403},
		{"GET", "/v2/_catalog", 403},
	} {
		if got, body := l.ask(inside, tt.method, "http://"+node+":5000"+tt.path); got != tt.want {
			t.Errorf("%s %s: %d %.200q, want %d", tt.method, tt.path, got, body, tt.want)
		}
		if got, body := l.ask(outside, tt.method, "http://"+node+":5000"+tt.path); got != 403 {
			t.Errorf("outside of the range, %s %s: %d %.200q", tt.method, tt.path, got, body)
		}
	}
	t.Run("registry away", func(t *testing.T) {
		l.hub.Fail(testnet.Status(http.StatusServiceUnavailable))
		defer l.hub.Fail(nil)
		if got, body := l.ask(inside, "GET", "http://"+node+":5005/v2/library/app/manifests/1"); got != 200 {
			t.Errorf("%d %.200q", got, body)
		}
	})
	t.Run("container", func(t *testing.T) { l.container(t, outside) })
}

// client runs a program in a place.
func (l *serveLab) client(t *testing.T, p *netns.Place, program string, args ...string) tool.Client {
	t.Helper()
	line := slices.Concat(p.WithinNet(), []string{testenv.Program(t, program)}, args)
	return tool.New(t, line[0], line[1:]...)
}

// setUp has the clients of a machine without a node pull an image by its own name.
func (l *serveLab) setUp(t *testing.T, p *netns.Place, want *testnet.Layout) {
	root := t.TempDir()
	name, digest := l.open+"/library/app:1", want.Root.Digest.String()
	for _, client := range []string{"docker", "podman", "containerd"} {
		l.client(t, p, l.bin, "setup").Must(client, "--root", root, "--node", l.at.Inside.String(), "--host", l.open)
	}
	t.Run("docker", func(t *testing.T) {
		settings, err := os.ReadFile(filepath.Join(root, "etc/docker/daemon.json"))
		if err != nil {
			t.Fatal(err)
		}
		docker := tool.StartEngine(t, p.WithinNet(), "none", string(settings))
		if out := docker.Must("pull", "docker.io/library/app:1"); !strings.Contains(out, digest) {
			t.Errorf("docker says %s", out)
		}
	})
	t.Run("podman", func(t *testing.T) {
		dir, err := os.MkdirTemp("", "dockchain-p-") // podman wants a short one
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = os.RemoveAll(dir) })
		podman := l.client(t, p, "podman", "--storage-driver", "vfs", "--root", filepath.Join(dir, "root"), "--runroot", filepath.Join(dir, "run"),
			"--tmpdir", filepath.Join(dir, "tmp"), "--cgroup-manager", "cgroupfs", "--events-backend", "none")
		podman.Env = []string{"CONTAINERS_REGISTRIES_CONF=" + filepath.Join(root, "etc/containers/registries.conf.d/50-dockchain.conf")}
		policy := l.file("policy.json", `{"default":[{"type":"insecureAcceptAnything"}]}`)
		podman.Must("pull", "--quiet", "--signature-policy", policy, name)
	})
	t.Run("containerd", func(t *testing.T) {
		ctr := tool.StartContainerd(t, nil, p.WithinNet()...)
		ctr.Must("images", "pull", "--hosts-dir", filepath.Join(root, "etc/containerd/certs.d"), name)
		if out := ctr.Must("images", "ls"); !strings.Contains(out, digest) {
			t.Errorf("containerd has %s", out)
		}
	})
}

// container has a machine be a container of the node's, in Docker's default network.
func (l *serveLab) container(t *testing.T, p *netns.Place) {
	host, inner := l.at.Within()[3], p.Within()[3]
	for _, line := range []string{
		"-n " + host + " link add docker0 type bridge",
		"-n " + host + " addr add 172.17.0.1/16 dev docker0",
		"-n " + host + " link set docker0 up",
		"-n " + host + " link add veth0 type veth peer name eth1 netns " + inner,
		"-n " + host + " link set veth0 master docker0 up",
		"-n " + inner + " addr add 172.17.0.2/16 dev eth1",
		"-n " + inner + " link set eth1 up",
	} {
		if out, err := exec.Command("ip", strings.Fields(line)...).CombinedOutput(); err != nil {
			t.Fatalf("ip %s: %v: %s", line, err, out)
		}
	}
	if got, body := l.ask(p, "GET", "http://172.17.0.1:5005/v2/library/app/manifests/1"); got != 200 {
		t.Errorf("%d %.200q", got, body)
	}
}
