package snapshotter

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	diffapi "github.com/containerd/containerd/api/services/diff/v1"
	snapshotsapi "github.com/containerd/containerd/api/services/snapshots/v1"
	"github.com/containerd/containerd/v2/contrib/snapshotservice"
	"github.com/containerd/containerd/v2/core/mount"
	"github.com/containerd/containerd/v2/core/snapshots"
	"github.com/containerd/containerd/v2/core/snapshots/storage"
	"github.com/containerd/containerd/v2/pkg/namespaces"
	"github.com/containerd/containerd/v2/plugins/snapshots/overlay"
	"github.com/containerd/errdefs"
	"google.golang.org/grpc"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/retry"
)

const (
	// chainLabel holds the chain ID of the layer that a snapshot is for.
	chainLabel = "containerd.io/snapshot.ref"
	// pollInterval is how often a waiting snapshot checks the layers below it.
	pollInterval = 100 * time.Millisecond
)

// Layers mounts the layers that start early.
type Layers interface {
	// Attach mounts the layer with a chain ID for a containerd namespace, and returns the directory with its files and
	// the size of its tar. It returns false if containerd should download the layer. lowers are the layers below it,
	// parent first.
	Attach(ctx context.Context, chain, namespace string, lowers []string) (dir string, size int64, ok bool)
	// Admit reports whether a snapshot may use the mounted layers in dirs now. It fails if waiting would not help.
	Admit(dirs []string, use Use) (bool, error)
}

// A Use describes a snapshot on top of a mounted layer.
type Use struct {
	Name   string   // NAMESPACE/KEY, where KEY is usually a container's ID; set only when it is created
	Chains []string // the chain IDs of the layers below it
	// Mapped is set for a container with a user namespace. containerd maps the IDs of the snapshots' directory, which
	// does not reach through a link.
	Mapped bool
	// Unpacking is set for a layer that containerd unpacks. Directories that its tar does not list get their owners and
	// modes from the layers below, and keep them for good.
	Unpacking bool
}

// A Snapshotter is an overlay snapshotter in which some layers are links to mounts.
type Snapshotter struct {
	snapshots.Snapshotter
	root    string
	meta    *storage.MetaStore
	layers  Layers
	tars    Tars
	content *Content
	passes  *passes
	gate    *gate
}

// New opens the snapshots in the directory root.
func New(root string, layers Layers, tars Tars, content *Content) (*Snapshotter, error) {
	meta, err := storage.NewMetaStore(filepath.Join(root, "metadata.db"))
	if err != nil {
		return nil, err
	}
	base, err := overlay.NewSnapshotter(root, overlay.WithMetaStore(meta), overlay.AsynchronousRemove, overlay.WithRemapIDs)
	if err != nil {
		return nil, fmt.Errorf("opening the snapshots in %s: %w", root, err)
	}
	s := &Snapshotter{Snapshotter: base, root: root, meta: meta, layers: layers, tars: tars, content: content}
	s.passes, err = newPasses(filepath.Join(root, "passes"), content, tars.NewLoop)
	if err != nil {
		return nil, errors.Join(err, base.Close())
	}
	s.gate = &gate{dir: gateDir(root), target: filepath.Join(root, "snapshots"), wait: s.waitForID}
	_ = s.gate.restore()                // ordinary images work without it, and redirect reports the error
	_ = s.Cleanup(context.Background()) // a crash may have left a directory with the next snapshot's ID
	return s, nil
}

// Close undoes New.
func (s *Snapshotter) Close() error {
	s.passes.close()
	return errors.Join(s.gate.unmount(), s.Snapshotter.Close())
}

// Serve answers containerd's requests on l until ctx is done.
func (s *Snapshotter) Serve(ctx context.Context, l net.Listener, log *slog.Logger) error {
	server := grpc.NewServer(grpc.WaitForHandlers(true))
	snapshotsapi.RegisterSnapshotsServer(server, snapshotservice.FromSnapshotter(s))
	diffapi.RegisterDiffServer(server, &differ{
		snapshots:  s,
		containerd: diffapi.NewDiffClient(s.content.conn),
		passes:     s.passes,
		log:        log,
	})
	defer context.AfterFunc(ctx, server.Stop)()
	if err := server.Serve(l); ctx.Err() == nil {
		return err
	}
	return nil
}

// Cleanup implements [snapshots.Cleaner].
func (s *Snapshotter) Cleanup(ctx context.Context) error {
	defer s.tars.Prune()
	return s.Snapshotter.(snapshots.Cleaner).Cleanup(ctx)
}

// Remove removes a snapshot. Its files stay until Cleanup.
func (s *Snapshotter) Remove(ctx context.Context, key string) error {
	s.passes.noteEnd(key, false)
	return s.Snapshotter.Remove(ctx, key)
}

// Prepare creates an active snapshot. For a layer that can be mounted, it creates the committed snapshot instead, and
// returns ErrAlreadyExists. In a parallel unpack, it returns read-only mounts for such a layer.
func (s *Snapshotter) Prepare(ctx context.Context, key, parent string, opts ...snapshots.Opt) ([]mount.Mount, error) {
	info, err := infoOf(opts)
	if err != nil {
		return nil, err
	}
	namespace, name := splitKey(ctx, key)
	info.Name, info.Parent, info.Kind = key, parent, snapshots.KindActive
	chain, use := info.Labels[chainLabel], useOf(name, info.Labels)
	if !use.Unpacking {
		use.Name = namespace + "/" + name
	}
	below, err := s.lowers(ctx, info)
	if err != nil {
		return nil, err
	}
	if _, err := s.admit(below, use); err != nil {
		return nil, err
	}
	parallel := parent == "" && len(below) > 0
	if chain != "" && !use.Mapped && !slices.ContainsFunc(below, lower.isUnpacking) {
		if target, size, ok := s.layers.Attach(ctx, chain, namespace, dirsOf(below)); ok {
			dir, err := s.createLink(ctx, key, parent, target, size, !parallel, opts)
			if err == nil && parallel {
				return stagedMounts(dir)
			}
			return nil, fmt.Errorf("linking layer %s: %w", chain, cmp.Or[error](err, errdefs.ErrAlreadyExists))
		}
	}
	mounts, err := s.Snapshotter.Prepare(ctx, key, parent, opts...)
	if err == nil && parallel {
		mounts, err = s.parallelMounts(mounts[0].Source)
	}
	if err == nil && !use.Mapped {
		err = s.resetRootOwner(ctx, key, below)
	}
	if err != nil {
		return nil, err
	}
	if chain != "" && !use.Mapped && s.tars.CheckCapacity() == nil {
		s.passes.begin(ctx, key, namespace, chain)
	}
	return s.gated(ctx, key, mounts)
}

// View creates a read-only snapshot.
func (s *Snapshotter) View(ctx context.Context, key, parent string, opts ...snapshots.Opt) ([]mount.Mount, error) {
	mounts, err := s.Snapshotter.View(ctx, key, parent, opts...)
	if err != nil {
		return nil, err
	}
	return s.gated(ctx, key, mounts)
}

// Mounts returns the mounts of a snapshot, once all layers below it may be used.
func (s *Snapshotter) Mounts(ctx context.Context, key string) ([]mount.Mount, error) {
	if err := s.wait(ctx, key); err != nil {
		return nil, err
	}
	mounts, err := s.Snapshotter.Mounts(ctx, key)
	if err != nil {
		return nil, err
	}
	return mounts, s.adaptMount(ctx, key, &mounts[0])
}

// gated returns the mounts of a new snapshot. If it may not use its layers yet, they lead through the gate.
func (s *Snapshotter) gated(ctx context.Context, key string, mounts []mount.Mount) ([]mount.Mount, error) {
	id, ok, err := s.check(ctx, key)
	if err == nil {
		err = s.adaptMount(ctx, key, &mounts[0])
	}
	if err == nil && !ok {
		err = s.gate.redirect(id, mounts)
	}
	if err != nil {
		return nil, errors.Join(err, s.Remove(ctx, key))
	}
	return mounts, nil
}

// check returns the ID of a snapshot, and whether it may use the layers below it now.
func (s *Snapshotter) check(ctx context.Context, key string) (id string, ok bool, err error) {
	id, info, err := s.find(ctx, key)
	if err != nil {
		return "", false, err
	}
	below, err := s.lowers(ctx, info)
	if err != nil {
		return "", false, err
	}
	_, name := splitKey(ctx, key)
	ok, err = s.admit(below, useOf(name, info.Labels))
	return id, ok, err
}

func (s *Snapshotter) find(ctx context.Context, key string) (id string, info snapshots.Info, err error) {
	err = s.meta.WithTransaction(ctx, false, func(ctx context.Context) (err error) {
		id, info, _, err = storage.GetInfo(ctx, key)
		return err
	})
	return id, info, err
}

// wait blocks until a snapshot may use the layers below it.
func (s *Snapshotter) wait(ctx context.Context, key string) error {
	for {
		if _, ok, err := s.check(ctx, key); ok || err != nil {
			return err
		}
		if !retry.Sleep(ctx, pollInterval) {
			return fmt.Errorf("waiting for a layer to be complete: %w", ctx.Err())
		}
	}
}

func (s *Snapshotter) waitForID(ctx context.Context, id string) error {
	key, err := s.keyOf(ctx, id)
	if err != nil {
		return err
	}
	return s.wait(ctx, key)
}

func (s *Snapshotter) keyOf(ctx context.Context, id string) (string, error) {
	var keys map[string]string
	err := s.meta.WithTransaction(ctx, false, func(ctx context.Context) (err error) {
		keys, err = storage.IDMap(ctx)
		return err
	})
	return keys[id], err
}

func infoOf(opts []snapshots.Opt) (info snapshots.Info, err error) {
	for _, opt := range opts {
		if err := opt(&info); err != nil {
			return info, err
		}
	}
	return info, nil
}

func useOf(name string, labels map[string]string) Use {
	return Use{
		Mapped:    labels[snapshots.LabelSnapshotUIDMapping]+labels[snapshots.LabelSnapshotGIDMapping] != "",
		Unpacking: labels[chainLabel] != "" || isUnpackKey(name),
	}
}

// isUnpackKey reports whether name has [snapshots.UnpackKeyFormat]. A container's ID has no space.
func isUnpackKey(name string) bool {
	return strings.HasPrefix(name, snapshots.UnpackKeyPrefix+"-") && strings.Contains(name, " ")
}

// splitKey returns a request's namespace, and the client's name for a snapshot. containerd sends NAMESPACE/NUMBER/NAME.
func splitKey(ctx context.Context, key string) (namespace, name string) {
	parts := strings.SplitN(key, "/", 3)
	namespace, ok := namespaces.Namespace(ctx)
	if !ok {
		namespace = parts[0]
	}
	return namespace, parts[len(parts)-1]
}

// admit reports whether each of the layers below is unpacked or admits use.
func (s *Snapshotter) admit(below []lower, use Use) (bool, error) {
	var targets []string
	for _, l := range below {
		use.Chains = append(use.Chains, l.chain)
		if target := linkTarget(l.dir); target != "" {
			targets = append(targets, target)
		}
	}
	if len(targets) == 0 {
		return true, nil
	}
	ok, err := s.layers.Admit(targets, use)
	if err != nil {
		return false, fmt.Errorf("%w: %w", err, errdefs.ErrFailedPrecondition)
	}
	return ok, nil
}

// A lower is a layer below a snapshot.
type lower struct {
	dir, chain string
	active     bool // only in a parallel unpack
}

// isUnpacking reports whether containerd may still write to l, so that nothing can inherit its directories yet.
func (l lower) isUnpacking() bool {
	if !l.active {
		return false
	}
	_, err := os.Lstat(stagedDir(l.dir))
	return err != nil
}

func dirsOf(layers []lower) (dirs []string) {
	for _, l := range layers {
		dirs = append(dirs, l.dir)
	}
	return dirs
}

// lowers returns the layers that are below a snapshot, or will be once it is committed. The parent comes first.
func (s *Snapshotter) lowers(ctx context.Context, info snapshots.Info) (below []lower, err error) {
	err = s.meta.WithTransaction(ctx, false, func(ctx context.Context) error {
		for {
			key, err := parentOf(ctx, info)
			if key == "" || err != nil {
				return err
			}
			var id string
			if id, info, _, err = storage.GetInfo(ctx, key); err != nil {
				return err
			}
			below = append(below, lower{s.dirOf(id), chainOf(ctx, info), info.Kind == snapshots.KindActive})
		}
	})
	return below, err
}

// chainOf returns the chain ID of a layer. One that is unpacked after its pull has it as its name, and no label.
func chainOf(ctx context.Context, info snapshots.Info) string {
	if chain := info.Labels[chainLabel]; chain != "" || info.Kind != snapshots.KindCommitted {
		return chain
	}
	_, name := splitKey(ctx, info.Name)
	return name
}

// dirOf returns the directory in which the overlay snapshotter keeps a snapshot's files.
func (s *Snapshotter) dirOf(id string) string { return filepath.Join(s.root, "snapshots", id, "fs") }

// linkTarget returns the mount that a snapshot's directory links to, or "" for an ordinary snapshot.
func linkTarget(dir string) string {
	target, _ := os.Readlink(dir) // it fails for a directory
	return target
}

// createLink creates a snapshot that links to target, commits it if asked to, and returns the link. It takes only one
// transaction, because a start waits for it in each layer. Cleanup removes whatever a crash leaves of it.
func (s *Snapshotter) createLink(
	ctx context.Context, key, parent, target string, size int64, commit bool, opts []snapshots.Opt,
) (link string, err error) {
	err = s.meta.WithTransaction(ctx, true, func(ctx context.Context) error {
		created, err := storage.CreateSnapshot(ctx, snapshots.KindActive, key, parent, opts...)
		if err == nil && commit {
			_, err = storage.CommitActive(ctx, key, key+" (early)", snapshots.Usage{Size: size, Inodes: 1}, opts...)
		}
		if err != nil {
			return err
		}
		link = s.dirOf(created.ID)
		dir := filepath.Dir(link)
		if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700), os.Symlink(target, link)); err != nil {
			return err
		}
		return errors.Join(durable.SyncDir(dir), durable.SyncDir(filepath.Dir(dir)))
	})
	if err != nil {
		return "", errors.Join(err, s.Cleanup(ctx)) // the next snapshot gets the same ID
	}
	return link, nil
}
