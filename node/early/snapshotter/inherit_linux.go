package snapshotter

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	continuity "github.com/containerd/continuity/fs"
	"github.com/containerd/continuity/sysx"
	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"github.com/opencontainers/go-digest"
)

const (
	blankName = "blank"
	// blankOwner is an arbitrary user and group ID, above the ranges that systemd and shadow assign.
	blankOwner = 0xd0c4c4a1
)

// A blankDir is a FUSE directory in which every path is a directory of blankOwner. It is the lower layer in a parallel
// unpack. containerd copies that owner to exactly the directories that a tar does not list, so Commit can find them.
type blankDir struct{ fs.Inode }

func blankAttr() fuse.Attr {
	return fuse.Attr{Mode: fuse.S_IFDIR | 0o755, Nlink: 2, Owner: fuse.Owner{Uid: blankOwner, Gid: blankOwner}}
}

func lookupBlank(ctx context.Context, parent *fs.Inode, name string, out *fuse.EntryOut) *fs.Inode {
	out.Attr = blankAttr()
	if child := parent.GetChild(name); child != nil {
		return child
	}
	return parent.NewInode(ctx, &blankDir{}, fs.StableAttr{Mode: fuse.S_IFDIR})
}

func (d *blankDir) Lookup(ctx context.Context, name string, out *fuse.EntryOut) (*fs.Inode, syscall.Errno) {
	return lookupBlank(ctx, &d.Inode, name, out), 0
}

func (*blankDir) Getattr(_ context.Context, _ fs.FileHandle, out *fuse.AttrOut) syscall.Errno {
	out.Attr = blankAttr()
	return 0
}

// unlistedDirs returns the directories that the layer in root has inherited from a blankDir.
func unlistedDirs(root string) (names []string, err error) {
	err = filepath.WalkDir(root, func(path string, e os.DirEntry, err error) error {
		if err != nil || !e.IsDir() {
			return err
		}
		var stat syscall.Stat_t
		if err = syscall.Lstat(path, &stat); stat.Uid == blankOwner && stat.Gid == blankOwner {
			names = append(names, strings.TrimPrefix(path, root))
		}
		return err
	})
	return names, err
}

// inheritDir gives a directory of the layer in root what containerd's mkparent would have copied from lowers.
func inheritDir(root, name string, lowers []string) error {
	path := filepath.Join(root, name)
	for _, layer := range lowers {
		from, err := continuity.RootPath(layer, name)
		if err != nil {
			return err
		}
		info, err := os.Stat(from)
		if errors.Is(err, os.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		if !info.IsDir() {
			break
		}
		stat := info.Sys().(*syscall.Stat_t)
		err = os.Lchown(path, int(stat.Uid), int(stat.Gid))
		return errors.Join(err, os.Chmod(path, info.Mode()), copyXattrs(path, from))
	}
	var parent syscall.Stat_t
	if err := syscall.Lstat(filepath.Dir(path), &parent); err != nil || parent.Mode&syscall.S_ISGID == 0 {
		return errors.Join(err, os.Lchown(path, 0, 0))
	}
	return os.Lchown(path, 0, int(parent.Gid)) // as mkdir does
}

// copyXattrs copies extended attributes, except those of overlayfs.
func copyXattrs(to, from string) error {
	keys, err := sysx.LListxattr(from)
	for _, key := range keys {
		if strings.HasPrefix(key, "trusted.") {
			continue
		}
		value, err := sysx.LGetxattr(from, key)
		if err == nil {
			err = sysx.LSetxattr(to, key, value, 0)
		}
		if err != nil && !errors.Is(err, errors.ErrUnsupported) {
			return err
		}
	}
	if errors.Is(err, errors.ErrUnsupported) {
		return nil
	}
	return err
}

// resetRootOwner gives the root directory of a new snapshot to root, if its parent is the top of a mounted image. The
// overlay snapshotter copies the parent's owner, which can be wrong if an earlier version has mounted the image.
func (s *Snapshotter) resetRootOwner(ctx context.Context, key string, below []lower) error {
	if !slices.ContainsFunc(below, lower.isMounted) || digest.Digest(below[0].chain).Validate() != nil {
		return nil
	}
	id, _, err := s.find(ctx, key)
	if err != nil {
		return err
	}
	return os.Lchown(s.dirOf(id), 0, 0)
}
