//go:build e2e

package early

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node/early/mountpaths"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

func tarFiles() []string {
	files, _ := filepath.Glob(mountpaths.SnapshotterDir(snapshotterDir) + "/snapshots/*/layer.tar")
	return files
}

// wantTars waits until n snapshots have a tar, and nothing else is mounted.
func (l *dockerLab) wantTars(n int) {
	l.t.Helper()
	testnet.Await(l.t, fmt.Sprint(n, " mounted tars"), func() bool {
		points, _ := filepath.Glob(snapshotterDir + "/mounts/*/diff")
		return len(tarFiles()) == n && len(points) == n
	})
}

func (l *dockerLab) awaitReconnect() {
	testnet.AwaitNil(l.t, "containerd to reconnect", func() error {
		return exec.Command("ctr", "-n", "moby", "snapshots", "--snapshotter", mountpaths.SnapshotterName, "ls").Run()
	})
}

// An image that no member has is inflated while it arrives, and is never unpacked.
func TestDockerVerifiedPull(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newDockerLab(t)
	l.holder.Kill()
	l.throttle(10 * trickle)
	pull := exec.CommandContext(t.Context(), "docker", "pull", app)
	must(t, pull.Start())
	testnet.Await(t, "a tar to grow during the download", func() bool {
		files, _ := filepath.Glob(mountpaths.SnapshotterDir(snapshotterDir) + "/passes/*")
		return slices.ContainsFunc(files, func(path string) bool {
			info, err := os.Stat(path)
			return err == nil && info.Size() > 1<<20 && info.Size() < 8<<20
		})
	})
	l.throttle(fullSpeed)
	must(t, pull.Wait())
	l.wantTars(3)

	l.reboot(func() { must(t, os.Truncate(tarFiles()[0], 1<<20)) }) // as after a power cut
	c := l.run(app)
	l.snapshotter.stop(os.Kill)
	c.read(39)()
	l.snapshotter.start()
	l.awaitReconnect()
	l.wantOrdinaryTree(l.tree(mountpaths.SnapshotterName))
	ctr := tool.New(t, "ctr", "-n", "moby", "snapshots", "--snapshotter", mountpaths.SnapshotterName)
	fixture.WantWords(t, "usage", ctr.Must("usage", l.base.DiffID.String()), "MiB")

	id := strings.TrimSpace(l.docker.Must("ps", "-q"))
	l.docker.Must("exec", id, "/shell", "cp", "word", "kept")
	l.docker.Must("commit", "--pause=false", id, "committed")
	l.docker.Must("save", "-o", "/var/lib/containerd/saved.tar", "committed")
	l.docker.Must("rm", "-f", id)
	l.docker.Must("rmi", app, "committed")
	l.wantTars(0)
	l.docker.Must("load", "-i", "/var/lib/containerd/saved.tar")
	l.run("committed").send("cat kept")("true")
	l.wantTars(4)
}

// containerd unpacks a layer that cannot be mounted, and refuses one that does not match its diff ID.
func TestDockerUnmountableLayers(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newDockerLab(t)
	l.node.Kill()
	l.throttle(fullSpeed)
	image := imageOn(t, l.base, "odd")
	empty := testnet.Blob{MediaType: ocispec.MediaTypeImageLayerZstd, DiffID: digest.FromString("")}
	empty.Data = []byte("\x28\xb5\x2f\xfd\x20\x00\x01\x00\x00")
	image.Blobs = slices.Insert(image.Blobs, 1, empty)
	l.origin.Push(image.Lay(t), "odd")
	l.run(l.origin.Host + "/org/app:odd").send("cat top")("odd")
	l.wantTars(3)

	image.Blobs[3].DiffID = digest.FromString("another layer")
	l.origin.Push(image.Lay(t), "wrong")
	out, _ := exec.Command("docker", "pull", l.origin.Host+"/org/app:wrong").CombinedOutput()
	fixture.WantWords(t, "the pull", string(out), "wrong diff id")
}
