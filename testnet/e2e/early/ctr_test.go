//go:build e2e

package early

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/early/mountpaths"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// newCtrLab sets up containerd from its own default configuration, with parallel unpacking where it has that.
func newCtrLab(t *testing.T) *dockerLab {
	l, containerd := newSite(t), tool.New(t, "containerd")
	config := containerd.Must("config", "default")
	config = strings.Replace(config, "max_concurrent_unpacks = 1", "max_concurrent_unpacks = 2", 1)
	writeFile(t, "/etc/containerd/config.toml", config)
	command(t, l.node, "setup", "containerd", "--early", "--yes")
	t.Log(containerd.Must("--version"), "rebase:", strings.Contains(containerd.Must("config", "dump"), "'rebase'"))
	l.startContainerd(fixture.Program(t))
	return l
}

func ctrPull(t *testing.T, image string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), "ctr", "-n", "moby", "images", "pull",
		"--hosts-dir", "/etc/containerd/certs.d", "--snapshotter", mountpaths.SnapshotterName, image)
	cmd.Stderr = os.Stderr
	return cmd
}

// wantOrdinaryTree checks that the complete app has the files of an ordinary pull, and had them while it was mounted.
func (l *dockerLab) wantOrdinaryTree(mounted map[string]string) {
	l.t.Helper()
	want := l.tree("overlayfs")
	if diff := cmp.Diff(want, mounted) + cmp.Diff(want, l.tree(mountpaths.SnapshotterName)); diff != "" {
		l.t.Errorf("the files differ from an ordinary pull's:\n%s", diff)
	}
}

func TestCtr(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newCtrLab(t)
	must(t, ctrPull(t, app).Run())
	wantEarly(t, l.node)
	mounted := l.tree(mountpaths.SnapshotterName)
	l.awaitOrdinary()
	l.wantOrdinaryTree(mounted)
}

// Layers that no member has lie between and above those that start early. More of them wait than containerd unpacks at
// once.
func TestCtrMixedLayers(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newCtrLab(t)
	mixed := imageOn(t, l.base, "app")
	top := mixed.Blobs[2]
	mixed.Blobs = append(mixed.Blobs[:2],
		gzipLayer(t, dir("srv", 0o2770, 7), file(".wh.soft", nil), file("home/ann/c", nil)),
		gzipLayer(t, file("srv/new/a", nil), file("tmp/.wh..wh..opq", nil)),
		top,
		gzipLayer(t, file("home/ann/.wh.b", nil), dir("home/ann", 0o700, 8)),
	)
	l.origin.Push(mixed.Lay(t), "2")
	const image = "registry.example/org/app:2"
	pull := ctrPull(t, image)
	must(t, pull.Start())
	testnet.Await(t, "an ordinary layer on two early ones", func() bool {
		layers, _ := filepath.Glob(mountpaths.SnapshotterDir(snapshotterDir) + "/snapshots/*/fs")
		return len(layers) > 2
	})
	wantEarly(t, l.node)
	l.throttle(fullSpeed)
	must(t, pull.Wait())
	tool.New(t, "ctr").Must("-n", "moby", "images", "tag", image, app)
	mounted := l.tree(mountpaths.SnapshotterName)
	l.awaitOrdinary()
	l.wantOrdinaryTree(mounted)
}

// The node has cached one layer of an image that starts early. Only the service makes a tar of it.
func TestCtrCachedLayer(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newCtrLab(t)
	top := imageOn(t, l.base, "app").Blobs[2]
	repo, blob := "http://"+l.node.Addresses.Registry+"/v2/registry.example/org/app/", digest.FromBytes(top.Data)
	has := func(dir string, d digest.Digest) bool {
		_, err := os.Stat(filepath.Join(l.node.Home(), dir, d.Encoded()))
		return err == nil
	}
	fixture.Get(t, repo+"manifests/1")
	fixture.Get(t, repo+"blobs/"+blob.String())
	testnet.Await(t, "the layer's index", func() bool { return has("chunks/tars", blob) })
	must(t, ctrPull(t, app).Run())
	awaitMounts(t, l.node, "three mounts", func(m api.MountsStatus) bool { return len(m.Layers) == 3 })
	if !has("blobs/sha256", blob) || has("blobs/sha256", top.DiffID) {
		t.Error("the node lacks the layer, or has made a tar of it")
	}
	mounted := l.tree(mountpaths.SnapshotterName)
	l.awaitOrdinary()
	l.wantOrdinaryTree(mounted)
}
