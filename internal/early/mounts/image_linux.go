package mounts

import (
	"errors"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/dockchains/dockchain/internal/early/layerindex"
)

func imagePath(dir, id string) string { return filepath.Join(dir, "layers", id+".erofs") }

func writeTree(path string, tree *layerindex.Tree) error {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(tree.WriteEROFS(f), f.Sync(), f.Close())
}

// hasCurrentImage reports whether the stored EROFS image of l has this program's version.
func (l *layer) hasCurrentImage(dir string) bool {
	f, err := os.Open(imagePath(dir, l.ID))
	if err != nil {
		return false
	}
	defer f.Close()
	return layerindex.IsCurrent(f)
}

// openImage returns the EROFS image to mount for l. A layer of podman gets a renumbered copy, because podman ignores its
// configured mount options when it mounts an image. That copy has no name, so that its huge hole never reaches a backup.
func (s *service) openImage(l *layer) (*os.File, error) {
	path := imagePath(s.Dir, l.ID)
	if l.Chain != "" {
		return os.Open(path)
	}
	image, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	below, _ := s.ancestors(l) // without them, podman does not see l
	renumber := func(fd int, err error) (*os.File, error) {
		if err != nil {
			return nil, err
		}
		f := os.NewFile(uintptr(fd), path)
		if err := layerindex.Renumber(f, slices.Clone(image), len(below)); err != nil {
			return nil, errors.Join(err, f.Close())
		}
		return f, nil
	}
	f, err := renumber(unix.Open(filepath.Dir(path), unix.O_TMPFILE|unix.O_RDWR|unix.O_CLOEXEC, 0o600))
	if err != nil { // the disk is full, or has no such files
		return renumber(unix.MemfdCreate("dockchain", unix.MFD_CLOEXEC))
	}
	return f, nil
}
