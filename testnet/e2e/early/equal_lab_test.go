//go:build e2e

package early

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	diffapi "github.com/containerd/containerd/api/services/diff/v1"
	snapshotsapi "github.com/containerd/containerd/api/services/snapshots/v1"
	"github.com/containerd/containerd/api/types"
	"github.com/containerd/containerd/v2/core/content"
	contentproxy "github.com/containerd/containerd/v2/core/content/proxy"
	"github.com/containerd/containerd/v2/core/mount"
	"github.com/containerd/containerd/v2/core/snapshots"
	"github.com/containerd/containerd/v2/core/snapshots/proxy"
	"github.com/containerd/containerd/v2/pkg/namespaces"
	"github.com/containerd/errdefs"
	"github.com/opencontainers/go-digest"
	"github.com/opencontainers/image-spec/identity"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/early/lazypull"
	"github.com/dockchains/dockchain/node/early/mountpaths"
	"github.com/dockchains/dockchain/node/early/mounts"
	"github.com/dockchains/dockchain/node/image/layerindex"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// Sector sizes of disks. Only the small ones allow direct I/O on a tar, so each leads to one way of mounting.
const smallSectors, largeSectors = 512, 4096

// newDisk returns a directory with the sparse file "disk", which has an empty ext4.
func newDisk(t *testing.T) string {
	dir := t.TempDir()
	tool.New(t, "mkfs.ext4").Must("-q", "-b", "4096", "-O", "^has_journal", dir+"/disk", "20G")
	return dir
}

// A stackLab is containerd with the mount service, both on one disk. The test takes the place of the node.
type stackLab struct {
	mounts.Node
	conn   *grpc.ClientConn
	offers sync.Map // by chain ID, and by layer ID
}

type offer struct {
	api.Mount
	source api.MountSource
}

func newStackLab(t *testing.T, disk string, sectorSize int) *stackLab {
	tool.New(t, "sh").Must("-ec", `for try in $(seq 100); do # another process may take the free device first
			n=$(losetup -f | tr -cd 0-9)
			[ -e /dev/loop$n ] || mknod /dev/loop$n b 7 $n
			losetup --sector-size "$1" /dev/loop$n "$0/disk" || continue
			trap 'losetup -d /dev/loop$n' EXIT # once it is unmounted
			mount -o nobarrier,noinit_itable /dev/loop$n /var/lib/containerd
			exit
		done; false`, disk, fmt.Sprint(sectorSize))
	configureContainerd(t)
	l, started := &stackLab{}, make(chan error, 2)
	go func() { // until the sandbox ends
		started <- mounts.Run(context.Background(), l, mounts.Config{
			Dir:        snapshotterDir,
			Socket:     containerdSocket, // only its owner matters
			Containerd: containerdSocket,
			Listen:     mountpaths.DefaultSnapshotterSocket,
			Ready:      func() { started <- nil },
		}, slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn})))
	}()
	must(t, <-started)
	startDaemon(t, containerdSocket, "containerd", "--log-level", "error")
	var err error
	l.conn, err = grpc.NewClient("unix:"+containerdSocket, grpc.WithTransportCredentials(insecure.NewCredentials()))
	must(t, err)
	return l
}

func (*stackLab) SyncMounts(ctx context.Context, _ api.MountsReport) (api.MountsPlan, error) {
	<-ctx.Done()
	return api.MountsPlan{}, ctx.Err()
}

func (l *stackLab) MountChain(_ context.Context, req api.ChainRequest) (api.Mount, error) {
	if o, ok := l.offers.Load(req.Chain); ok {
		return o.(offer).Mount, nil
	}
	return api.Mount{}, api.ErrNotFound
}

func (l *stackLab) MountSource(_ context.Context, id string) (api.MountSource, error) {
	o, _ := l.offers.Load(id)
	return o.(offer).source, nil
}

// A layerFile is the blob of a layer.
type layerFile struct {
	ocispec.Descriptor
	path string
}

// arrive lets the service take the layer for downloaded, after an early start.
func (f layerFile) arrive(t *testing.T) { must(t, os.Link(f.path, f.path+".blob")) }

// A stack is a chain of snapshots, in a namespace of its own.
type stack struct {
	t         *testing.T
	ctx       context.Context
	lab       *stackLab
	snapshots snapshots.Snapshotter
	top       string
	keys      []string
}

func (l *stackLab) newStack(t *testing.T, snapshotter string) *stack {
	s := &stack{
		t:         t,
		ctx:       namespaces.WithNamespace(context.Background(), rand.Text()),
		lab:       l,
		snapshots: proxy.NewSnapshotter(snapshotsapi.NewSnapshotsClient(l.conn), snapshotter),
	}
	t.Cleanup(func() {
		for _, key := range slices.Backward(s.keys) {
			must(t, s.snapshots.Remove(s.ctx, key))
		}
	})
	return s
}

// kept returns labels that protect from garbage collection.
func kept() map[string]string { return map[string]string{"containerd.io/gc.root": "test"} }

func (s *stack) chainWith(f layerFile) string {
	if s.top == "" {
		return f.Digest.String()
	}
	return identity.ChainID([]digest.Digest{digest.Digest(s.top), f.Digest}).String()
}

// pull adds a layer with the requests of containerd's unpacker. It returns the error of the differ.
func (s *stack) pull(f layerFile, opts ...snapshots.Opt) error {
	chain := s.chainWith(f)
	key := fmt.Sprintf(snapshots.UnpackKeyFormat, rand.Text(), chain)
	target, err := s.snapshots.Prepare(s.ctx, key, s.top, append(opts, snapshots.WithLabels(kept()))...)
	if !errdefs.IsAlreadyExists(err) {
		must(s.t, err)
		if err := s.apply(f, target); err != nil {
			must(s.t, s.snapshots.Remove(s.ctx, key))
			return err
		}
		must(s.t, s.snapshots.Commit(s.ctx, chain, key, snapshots.WithLabels(kept())))
	}
	s.top, s.keys = chain, append(s.keys, chain)
	return nil
}

func (s *stack) apply(f layerFile, target []mount.Mount) error {
	blob, err := os.Open(f.path)
	must(s.t, err)
	defer blob.Close()
	store := contentproxy.NewContentStore(s.lab.conn)
	must(s.t, content.WriteBlob(s.ctx, store, rand.Text(), blob, f.Descriptor, content.WithLabels(kept())))
	_, err = diffapi.NewDiffClient(s.lab.conn).Apply(s.ctx, &diffapi.ApplyRequest{
		Diff:   &types.Descriptor{MediaType: f.MediaType, Digest: f.Digest.String(), Size: f.Size},
		Mounts: mount.ToProto(target),
	})
	return err
}

// startEarly adds an uncompressed layer, which must start early if it has an index.
func (s *stack) startEarly(f layerFile) {
	blob, err := os.Open(f.path)
	must(s.t, err)
	defer blob.Close()
	chain := s.chainWith(f)
	if index, err := layerindex.Build(s.ctx, blob, f.Size); err == nil {
		o := offer{source: api.MountSource{Index: index, File: f.path, Blob: f.path + ".blob"}}
		o.Chain, o.Digest, o.Size, o.Index = chain, f.Digest.String(), f.Size, digest.FromBytes(index).String()
		o.ID, o.Whole, o.Offered = lazypull.MountIDFor(o.Mount, f.Digest), true, 1
		s.lab.offers.Store(chain, o)
		s.lab.offers.Store(o.ID, o)
		f.path = "/the/layer/did/not/start/early"
	}
	must(s.t, s.pull(f, snapshots.WithLabels(map[string]string{"containerd.io/snapshot.ref": chain})))
}

// The uses of an image, and the ends of their snapshots' keys.
const asContainer, asView, asBuildInput = "container", "view", "build-view"

func (s *stack) mounts(use string) []mount.Mount {
	create, key := s.snapshots.View, rand.Text()+use
	if use == asContainer {
		create = s.snapshots.Prepare
	}
	all, err := create(s.ctx, key, s.top, snapshots.WithLabels(kept()))
	must(s.t, err)
	s.keys = append(s.keys, key)
	return all
}

// mount returns the root directory of a new snapshot.
func (s *stack) mount(use string) string {
	at := s.t.TempDir()
	must(s.t, mount.All(s.mounts(use), at))
	s.t.Cleanup(func() { must(s.t, mount.Unmount(at, 0)) })
	return at
}

// layerDirs returns the directories of the layers' snapshots.
func (s *stack) layerDirs() []string {
	_, dirs, _ := strings.Cut(strings.Join(s.mounts(asContainer)[0].Options, ","), "lowerdir=")
	dirs, _, _ = strings.Cut(dirs, ",")
	return filepath.SplitList(dirs)
}

func isUnpacked(layerDir string) bool {
	_, err := os.Readlink(layerDir)
	return err != nil
}

func (l *stackLab) isArriving(layerDir string) bool {
	target, _ := os.Readlink(layerDir)
	_, ok := l.offers.Load(filepath.Base(filepath.Dir(target)))
	return ok
}
