package mounts

import (
	"archive/tar"
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"time"

	continuity "github.com/containerd/continuity/fs"
	"golang.org/x/sys/unix"

	"github.com/dockchains/dockchain/node/image/layerindex"
)

// inheritDirs completes the directories that tree does not list from the layers below. It calls lowers only if there
// are such directories.
func inheritDirs(tree *layerindex.Tree, lowers func() ([]string, error)) (first error) {
	lowers = sync.OnceValues(lowers)
	tree.Inherit(func(name string) *tar.Header {
		dirs, lowersErr := lowers()
		h, err := findDir(dirs, name)
		first = cmp.Or(first, lowersErr, err)
		return h
	})
	return first
}

// findDir describes the directory name in the first of the layers lowers that has that name. It returns nil if there is
// none, or if the name is not a directory there.
func findDir(lowers []string, name string) (*tar.Header, error) {
	for _, lower := range lowers {
		switch h, err := statDir(lower, name); {
		case err == nil:
			return h, nil
		case errors.Is(err, unix.ENOTDIR), errors.Is(err, unix.ELOOP):
			return nil, nil
		case !errors.Is(err, unix.ENOENT):
			return nil, fmt.Errorf("reading the directory %q of %s: %w", name, lower, err)
		}
	}
	return nil, nil
}

// openDir opens a directory of the layer in root. Symbolic links cannot lead out of the layer. They are resolved as
// containerd does it, because the kernel gives up on ".." during any rename on the machine.
func openDir(root, name string) (fd int, err error) {
	const flags = unix.O_RDONLY | unix.O_DIRECTORY | unix.O_CLOEXEC
	rootFD, err := unix.Open(root, flags, 0)
	if err != nil {
		return -1, err
	}
	defer unix.Close(rootFD)
	how := &unix.OpenHow{Flags: flags, Resolve: unix.RESOLVE_IN_ROOT | unix.RESOLVE_NO_SYMLINKS}
	fd, err = unix.Openat2(rootFD, name, how)
	if !errors.Is(err, unix.ELOOP) {
		return fd, err
	}
	resolved, err := continuity.RootPath(root, name)
	if err != nil {
		errno, _ := errors.AsType[unix.Errno](err)
		return -1, cmp.Or(errno, unix.ELOOP) // its error for too many links has no number
	}
	return unix.Openat2(rootFD, "."+strings.TrimPrefix(resolved, filepath.Clean(root)), how)
}

// statDir describes a directory of the layer in root.
func statDir(root, name string) (*tar.Header, error) {
	fd, err := openDir(root, name)
	if err != nil {
		return nil, err
	}
	defer unix.Close(fd)
	var stat unix.Stat_t
	if err := unix.Fstat(fd, &stat); err != nil {
		return nil, err
	}
	return &tar.Header{
		Typeflag:   tar.TypeDir,
		Mode:       int64(stat.Mode),
		Uid:        int(stat.Uid),
		Gid:        int(stat.Gid),
		ModTime:    time.Unix(stat.Mtim.Unix()),
		PAXRecords: xattrRecords(fd),
	}, nil
}

// xattrRecords returns the extended attributes of a file as PAX records, except those of overlayfs.
func xattrRecords(fd int) map[string]string {
	buf := make([]byte, 32<<10)
	n, err := unix.Flistxattr(fd, buf)
	if err != nil {
		return nil
	}
	records := map[string]string{}
	for name := range strings.SplitSeq(string(buf[:n]), "\x00") {
		if n, err := unix.Fgetxattr(fd, name, buf); err == nil && !strings.HasPrefix(name, "trusted.") {
			records["SCHILY.xattr."+name] = string(buf[:n])
		}
	}
	return records
}
