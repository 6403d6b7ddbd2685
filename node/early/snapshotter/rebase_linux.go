package snapshotter

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/containerd/containerd/v2/core/mount"
	"github.com/containerd/containerd/v2/core/snapshots"
	"github.com/containerd/containerd/v2/core/snapshots/storage"
	"github.com/containerd/errdefs"
	"github.com/opencontainers/go-digest"
)

// containerd sets these labels since version 2.3.
const (
	parentLabel = "containerd.io/snapshot/parent-chain-id"
	diffIDLabel = "containerd.io/snapshot/diff-id"
)

// futureParent returns the chain ID of the parent that a snapshot gets when it is committed, or "". An image can set
// labels through annotations, so they count only if they yield the snapshot's chain ID. That also excludes cycles.
func futureParent(info snapshots.Info) string {
	parent := info.Labels[parentLabel]
	if info.Parent != "" || info.Kind != snapshots.KindActive ||
		digest.FromString(parent+" "+info.Labels[diffIDLabel]).String() != info.Labels[chainLabel] {
		return ""
	}
	return parent
}

// parentOf returns the key of a snapshot's present or future parent, or "". It needs a transaction.
//
// Several snapshots may have the future parent's chain ID. parentOf prefers the newest in the same namespace, but
// containerd may also adopt one of another namespace.
func parentOf(ctx context.Context, child snapshots.Info) (string, error) {
	chain := futureParent(child)
	if chain == "" {
		return child.Parent, nil
	}
	namespace, _, _ := strings.Cut(child.Name, "/")
	isOwn := func(info snapshots.Info) bool { return strings.HasPrefix(info.Name, namespace+"/") }
	var best snapshots.Info
	err := storage.WalkInfo(ctx, func(ctx context.Context, info snapshots.Info) error {
		isBetter := (isOwn(info) && !isOwn(best)) || (isOwn(info) == isOwn(best) && info.Created.After(best.Created))
		if isBetter && chainOf(ctx, info) == chain {
			best = info
		}
		return nil
	})
	if err == nil && best.Name == "" {
		err = fmt.Errorf("parent layer %s: %w", chain, errdefs.ErrNotFound)
	}
	return best.Name, err
}

// stagedDir returns a directory beside a snapshot's files. It exists if the snapshot began as a link, and is active.
func stagedDir(dir string) string { return dir + ".staged" }

// stagedMounts returns the mounts of an active link. They are read-only, so containerd 2.4 commits the snapshot without
// a download. containerd 2.3 unpacks the layer into upperdir, which Commit discards.
func stagedMounts(link string) ([]mount.Mount, error) {
	return applierMounts("ro", "upperdir="+stagedDir(link)), os.Mkdir(stagedDir(link), 0o700)
}

// parallelMounts returns the mounts with which containerd unpacks a layer into dir before it has a parent. The path of
// the blank layer lies in the snapshot, so that the gate can delay it like any lower layer.
func (s *Snapshotter) parallelMounts(dir string) ([]mount.Mount, error) {
	blank := blankLink(dir)
	err := errors.Join(s.gate.mount(), os.Symlink(filepath.Join(s.gate.dir, blankName), blank))
	return applierMounts("upperdir="+dir, "lowerdir="+blank), err
}

func blankLink(dir string) string { return dir + ".blank" }

// applierMounts returns an overlay that cannot be mounted. containerd unpacks directly into its upperdir. It would drop
// the whiteouts for a bind mount, which is what a snapshot without a parent usually gets.
func applierMounts(options ...string) []mount.Mount {
	return []mount.Mount{{Type: "overlay", Source: "overlay", Options: options}}
}

// Commit commits an active snapshot. In a parallel unpack, opts name its parent.
func (s *Snapshotter) Commit(ctx context.Context, name, key string, opts ...snapshots.Opt) error {
	committed, err := infoOf(opts)
	if err != nil {
		return err
	}
	id, info, err := s.find(ctx, key)
	if err != nil {
		return err
	}
	if expected := futureParent(info); expected != "" || (info.Parent == "" && committed.Parent != "") {
		if err := s.rebase(ctx, s.dirOf(id), committed.Parent, expected); err != nil {
			return fmt.Errorf("putting layer %s on its parent: %w", info.Labels[chainLabel], err)
		}
	}
	s.passes.noteEnd(key, true)
	return s.Snapshotter.Commit(ctx, name, key, opts...)
}

// rebase completes the layer in dir for its parent, which must have the chain ID expected. It cannot wait, because
// containerd holds its database's lock.
func (s *Snapshotter) rebase(ctx context.Context, dir, parent, expected string) error {
	below, err := s.lowers(ctx, snapshots.Info{Parent: parent})
	switch {
	case err != nil:
		return err
	case expected == "": // its whiteouts are lost
		return errors.New(`the capability "rebase" needs containerd 2.4; remove it from containerd's configuration`)
	case len(below) == 0 || below[0].chain != expected:
		return fmt.Errorf("it was prepared for %s: %w", expected, errdefs.ErrInvalidArgument)
	}
	if err := errors.Join(os.RemoveAll(stagedDir(dir)), os.RemoveAll(blankLink(dir))); err != nil {
		return err
	}
	names, err := unlistedDirs(dir)
	if len(names) == 0 || err != nil {
		return err
	}
	// The gate has waited for the same chain IDs, but perhaps in other snapshots.
	if ok, err := s.admit(below, Use{Unpacking: true}); !ok {
		return errors.Join(errors.New("a layer below it is not verified; pull the image again"), err)
	}
	for _, name := range names {
		if err := inheritDir(dir, name, dirsOf(below)); err != nil {
			return err
		}
	}
	return nil
}
