//go:build e2e

package stress

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// useHome runs a node twice in home. It fetches an image with a layer of size bytes, and runs commands that touch the
// other folders. It returns the stopped node.
func useHome(t *testing.T, home string, size int64) (p *testnet.Process) {
	t.Helper()
	bin, seed := fixture.Program(t), testnet.New(t, 1).Start().Node(0)
	layout := testnet.Image{Seed: 510, Layers: []int64{size}}.Lay(t)
	pub := seed.PublishLayout("app:1", layout)
	for range 2 {
		p = testnet.Run(t, bin, home, "--keep-free", "1MB", "--bootstrap", seed.Addr())
		p.Client = api.NewSocketClient(p.Addresses.Socket) // which may be outside home
		out := filepath.Join(t.TempDir(), "out")
		req := api.FetchRequest{Target: pub.Magnet, Export: "oci:" + out}
		if _, err := p.Fetch(t.Context(), req, nil); err != nil {
			t.Fatal(err)
		}
		testnet.SameLayout(t, layout, out)
		for _, command := range []string{"index rebuild", "images", "gc"} {
			args := append(strings.Fields(command), "--home", home)
			if out, err := exec.CommandContext(t.Context(), bin, args...).CombinedOutput(); err != nil {
				t.Errorf("%s: %v: %s", command, err, out)
			}
		}
		p.Stop()
	}
	return p
}

// Each folder is on a disk of its own, and the image is larger than the disk of the data directory.
func TestLinkedFolders(t *testing.T) {
	home, _ := fixture.SmallDisk(t, 2)
	folders := []string{"author", "blobs", "chunks", "db/records", "index", "journal", "networks"}
	if err := os.Mkdir(filepath.Join(home, "db"), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, name := range folders {
		disk, _ := fixture.SmallDisk(t, 64)
		if err := os.Symlink(disk, filepath.Join(home, name)); err != nil {
			t.Fatal(err)
		}
	}
	useHome(t, home, 8<<20)
	for _, name := range folders {
		if _, err := os.Readlink(filepath.Join(home, name)); err != nil {
			t.Errorf("a link was replaced: %v", err)
		}
	}
}

func TestExFAT(t *testing.T) {
	testenv.Root(t)
	home := t.TempDir()
	root := &fatNode{&fs.LoopbackNode{RootData: &fs.LoopbackRoot{Path: t.TempDir()}}}
	server, err := fs.Mount(home, root, &fs.Options{MountOptions: fuse.MountOptions{DirectMountStrict: true}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Unmount() })
	if p := useHome(t, home, 1<<20); !p.Log("other users can read keys") {
		t.Error("the node does not warn")
	}
}

// A fatNode is a file or directory with the limits of exFAT: no modes, hard links or sockets.
type fatNode struct{ *fs.LoopbackNode }

func (*fatNode) WrapChild(_ context.Context, child fs.InodeEmbedder) fs.InodeEmbedder {
	return &fatNode{child.(*fs.LoopbackNode)}
}

func (n *fatNode) Create(
	ctx context.Context, name string, flags, mode uint32, out *fuse.EntryOut,
) (*fs.Inode, fs.FileHandle, uint32, syscall.Errno) {
	return n.LoopbackNode.Create(ctx, name, flags, mode|0o777, out)
}

func (n *fatNode) Setattr(ctx context.Context, f fs.FileHandle, in *fuse.SetAttrIn, out *fuse.AttrOut) syscall.Errno {
	if _, ok := in.GetMode(); ok {
		return syscall.EPERM
	}
	return n.LoopbackNode.Setattr(ctx, f, in, out)
}

func (*fatNode) Link(context.Context, fs.InodeEmbedder, string, *fuse.EntryOut) (*fs.Inode, syscall.Errno) {
	return nil, syscall.EPERM
}

func (*fatNode) Mknod(context.Context, string, uint32, uint32, *fuse.EntryOut) (*fs.Inode, syscall.Errno) {
	return nil, syscall.EPERM
}
