//go:build e2e

package early

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/opencontainers/go-digest"
	"golang.org/x/time/rate"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/early/mountpaths"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

const (
	containerdSocket = "/run/containerd/containerd.sock"
	snapshotterDir   = "/var/lib/containerd/dockchain" // not on the sandbox's overlay
	app              = "registry.example/org/app:1"
	fullSpeed        = 1 << 30
)

// A dockerLab is a machine with Docker and the snapshotter, and another member of its site that has the image app.
type dockerLab struct {
	t            *testing.T
	origin       *fixture.Origin
	base         testnet.Blob
	holder, node *testnet.Process
	docker       tool.Client

	snapshotter, containerd, dockerd *daemon
}

// newSite starts the registry and the nodes of a lab.
func newSite(t *testing.T) *dockerLab {
	l := &dockerLab{t: t, origin: fixture.NewOrigin(t), base: baseLayer(t, "true"), docker: tool.New(t, "docker")}
	image := imageOn(t, l.base, "app").Lay(t)
	l.origin.Push(image, "1")
	writeFile(t, "/etc/secret", "the secret of this site")
	writeFile(t, "/etc/node.toml", fmt.Sprintf("[upstream]\ninstead = { \"registry.example\" = %q }\n", l.origin.Host))
	l.holder = l.runNode(testnet.Home(t))
	repo := "http://" + l.holder.Addresses.Registry + "/v2/registry.example/org/app/"
	fixture.Get(t, repo+"manifests/1")
	for d := range image.Blobs {
		fixture.Get(t, repo+"blobs/"+d.String())
	}
	testnet.Await(t, "the holder to index the layers unasked", func() bool {
		files, _ := filepath.Glob(filepath.Dir(l.indexFile()) + "/" + strings.Repeat("?", 64))
		return len(files) == 3
	})
	l.origin.Throttle(trickle)
	l.throttle(trickle)
	l.startNode(testnet.Home(t))
	return l
}

func configureContainerd(t *testing.T) {
	writeFile(t, "/etc/containerd/config.toml", fmt.Sprintf(`version = 3
disabled_plugins = ["io.containerd.grpc.v1.cri"]
[proxy_plugins.dockchain]
type = "snapshot"
address = %[1]q
[proxy_plugins.dockchain-diff]
type = "diff"
address = %[1]q
[plugins."io.containerd.service.v1.diff-service"]
default = ["dockchain-diff", "walking"]
`, mountpaths.DefaultSnapshotterSocket))
}

func newDockerLab(t *testing.T) *dockerLab { return newDockerLabWith(t, fixture.Program(t)) }

// newDockerLabWith returns a lab whose snapshotter runs program.
func newDockerLabWith(t *testing.T, program string) *dockerLab {
	l := newSite(t)
	configureContainerd(t)
	writeFile(t, "/etc/docker/certs.d/_default/hosts.toml", "[host.\"http://127.0.0.1:5000\"]\ncapabilities = [\"pull\", \"resolve\"]\n")
	l.startContainerd(program)
	must(t, os.Setenv("BUILDKIT_DEBUG_FORCE_OVERLAY_DIFF", "true")) // a build fails instead of reading its whole base
	l.dockerd = startDaemon(t, "/run/docker.sock", "dockerd", "--containerd", containerdSocket, "--bridge", "none",
		"--iptables=false", "--ip6tables=false", "--shutdown-timeout", "1", "--log-level", "warn",
		"--feature", "containerd-snapshotter=true", "--storage-driver", mountpaths.SnapshotterName)
	return l
}

func (l *dockerLab) startContainerd(program string) {
	l.snapshotter = startDaemon(l.t, mountpaths.DefaultSnapshotterSocket, program, "mounts",
		"--socket", l.node.Addresses.Socket, "--containerd", containerdSocket, "--dir", snapshotterDir, "--grace", "6s")
	l.containerd = startDaemon(l.t, containerdSocket, "containerd", "--log-level", "warn")
	awaitMounts(l.t, l.node, "the snapshotter", func(m api.MountsStatus) bool { return m.Snapshotter })
}

// indexFile returns the path of the holder's description of the base layer.
func (l *dockerLab) indexFile() string {
	return filepath.Join(l.holder.Home(), "chunks", "tars", digest.FromBytes(l.base.Data).Encoded())
}

func (l *dockerLab) runNode(home string, args ...string) *testnet.Process {
	args = append(args, "--config", "/etc/node.toml", "--site", "lab", "--site-secret", "/etc/secret", "--early-site", "--lan-limited")
	return testnet.Run(l.t, fixture.Program(l.t), home, args...)
}

func (l *dockerLab) startNode(home string) {
	l.node = l.runNode(home, "--registry", "127.0.0.1:5000", "--bootstrap", l.holder.Addresses.Peer[0])
}

// throttle limits the registry and the holder, running transfers included.
func (l *dockerLab) throttle(limit int) {
	l.origin.Set(func() { l.origin.Rate.SetLimit(rate.Limit(limit)) })
	if !l.holder.Exited() {
		limitUpload(l.t, l.holder, int64(limit))
	}
}

func (l *dockerLab) run(image string) shell {
	l.t.Helper()
	return startShell(l.t, "docker", "run", "-iq", "--network", "none", "--stop-timeout", "0", image)
}

// awaitOrdinary lets the downloads finish, and waits until no layer depends on the node.
func (l *dockerLab) awaitOrdinary() api.MountsStatus {
	l.t.Helper()
	l.throttle(fullSpeed)
	return awaitMounts(l.t, l.node, "no mounts", func(m api.MountsStatus) bool { return len(m.Layers) == 0 })
}

// reboot ends all processes and mounts, and starts everything but the node.
func (l *dockerLab) reboot(meanwhile ...func()) {
	l.node.Kill()
	l.dockerd.stop(syscall.SIGTERM)
	l.containerd.stop(os.Kill)
	l.snapshotter.stop(os.Kill)
	points, _ := filepath.Glob(snapshotterDir + "/mounts/*")
	for _, at := range points {
		must(l.t, syscall.Unmount(at, syscall.MNT_DETACH))
	}
	for _, f := range meanwhile {
		f()
	}
	l.snapshotter.start()
	l.containerd.start()
	l.dockerd.start()
}

// tree describes the files of app as a snapshotter mounts them.
func (l *dockerLab) tree(snapshotter string) map[string]string {
	ctr, at := tool.New(l.t, "ctr", "-n", "moby", "images"), l.t.TempDir()
	ctr.Must("mount", "--snapshotter", snapshotter, app, at)
	defer ctr.Must("unmount", "--rm", "--snapshotter", snapshotter, at)
	return describe(l.t, at)
}
