package snapshotter

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/containerd/containerd/v2/core/snapshots"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"golang.org/x/sys/unix"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/node/image/layerindex"
)

// A Tar is a file with the verified, uncompressed content of a layer.
type Tar struct {
	layerindex.Tar
	Path      string
	Blob      ocispec.Descriptor
	Namespace string   // one in which containerd has Blob
	IsSynced  bool     // the file is on the disk
	Loop      *os.File // see [Tars.NewLoop]; may be nil
}

// discard removes the file and closes its device, if t has them. A mount keeps both.
func (t Tar) discard() { _, _ = os.Remove(t.Path), t.Loop.Close() }

// Tars mounts complete layers.
type Tars interface {
	// CheckCapacity returns nil if another layer can probably be mounted.
	CheckCapacity() error
	// NewLoop returns a loop device for a file that is about to get a tar, or nil. Linux syncs a file when it attaches
	// it, so a pull that did so later would wait for the disk.
	NewLoop(path string) *os.File
	// Mount mounts t, and calls link with the directory of its files. The mount lasts for as long as [LinkOf] t.Path is
	// that directory. Mount calls lowers only if t inherits directories from the layers below it. isFirst says that
	// there are none.
	Mount(t Tar, isFirst bool, lowers func() ([]string, error), link func(dir string) error) error
	// Prune unmounts the layers whose snapshots are gone.
	Prune()
}

// tarName is the name of a layer's tar in the directory of its snapshot.
const tarName = "layer.tar"

func tarOf(dir string) string { return filepath.Join(filepath.Dir(dir), tarName) }

// LinkOf returns the mount that the snapshot with the tar at path links to, or "".
func LinkOf(path string) string { return linkTarget(filepath.Join(filepath.Dir(path), "fs")) }

// Adopt gives the snapshot key a hard link to t, and atomically makes the mounted tar its content. It returns
// [ErrLowerPending] if t inherits directories from a layer that may still change. t may be the snapshot's own tar.
func (s *Snapshotter) Adopt(ctx context.Context, key string, t Tar) (err error) {
	if t.Index == nil {
		return t.IndexErr
	}
	id, info, err := s.find(ctx, key)
	if err != nil {
		return err
	}
	dir := s.dirOf(id)
	if t.Path != tarOf(dir) {
		if err := errors.Join(os.RemoveAll(tarOf(dir)), os.Link(t.Path, tarOf(dir))); err != nil {
			return err
		}
		t.Path = tarOf(dir)
		defer func() {
			if err != nil {
				err = errors.Join(err, os.Remove(t.Path))
			}
		}()
	}
	isFirst := info.Parent == "" && futureParent(info) == ""
	lowers := func() ([]string, error) { return s.finalLowers(ctx, info) }
	if err := s.tars.Mount(t, isFirst, lowers, func(target string) error { return replaceByLink(dir, target) }); err != nil {
		return err
	}
	if futureParent(info) != "" {
		_ = os.Mkdir(stagedDir(dir), 0o700) // without it, containerd unpacks the layers that inherit from this one
	}
	return nil
}

// finalLowers returns the directories of the layers below a snapshot, or [ErrLowerPending].
func (s *Snapshotter) finalLowers(ctx context.Context, info snapshots.Info) ([]string, error) {
	below, err := s.lowers(ctx, info)
	if err != nil {
		return nil, err
	}
	isFinal, err := s.admit(below, Use{Unpacking: true})
	if !isFinal || slices.ContainsFunc(below, lower.isUnpacking) {
		return nil, errors.Join(ErrLowerPending, err)
	}
	return dirsOf(below), nil
}

// replaceByLink durably replaces a link or an empty directory.
func replaceByLink(dir, target string) error {
	next := dir + ".next"
	defer os.Remove(next) // in the end, what dir was
	if err := errors.Join(os.RemoveAll(next), os.Symlink(target, next)); err != nil {
		return err
	}
	swap := func() error { return unix.Renameat2(unix.AT_FDCWD, next, unix.AT_FDCWD, dir, unix.RENAME_EXCHANGE) }
	if err := swap(); err != nil {
		return fmt.Errorf("replacing %s: %w", dir, err)
	}
	if err := durable.SyncDir(filepath.Dir(dir)); err != nil {
		return errors.Join(err, swap())
	}
	return nil
}
