package mounts

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/dockchains/dockchain/node/image/layerindex"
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

// A storedImage is an EROFS image, and the slot of the inode numbers with which it is mounted.
type storedImage struct {
	path string
	slot int
}

func (l *layer) image(dir string) storedImage { return storedImage{imagePath(dir, l.ID), l.Slot} }

// open returns a renumbered copy of the image, or a loop device with that copy. The result's name is
// the source for a mount. The copy is in no directory, so that its huge holes never reach a backup.
func (i storedImage) open(asLoop bool) (*os.File, error) {
	image, err := os.ReadFile(i.path)
	if err != nil {
		return nil, err
	}
	if fd, err := unix.Open(filepath.Dir(i.path), unix.O_TMPFILE|unix.O_RDWR|unix.O_CLOEXEC, 0o600); err == nil {
		if source, err := i.renumberInto(fd, image, asLoop); err == nil {
			return source, nil
		}
	}
	fd, err := unix.MemfdCreate("dockchain", unix.MFD_CLOEXEC) // the disk is full, or has no such files
	if err != nil {
		return nil, err
	}
	return i.renumberInto(fd, image, asLoop)
}

// renumberInto is open for the empty file fd, which it takes over.
func (i storedImage) renumberInto(fd int, image []byte, asLoop bool) (source *os.File, err error) {
	f := os.NewFile(uintptr(fd), fmt.Sprint("/proc/self/fd/", fd))
	_ = unix.Fadvise(fd, 0, 0, unix.FADV_RANDOM) // read-ahead would fill the page cache with holes
	source = f
	if asLoop {
		defer f.Close()
		source, _, err = newLoop(fd, false) // while the file is empty, because the kernel syncs it
		if err != nil {
			return nil, err
		}
	}
	err = errors.Join(f.Truncate(layerindex.RenumberedSize), layerindex.Renumber(f, image, i.slot))
	if err == nil && asLoop {
		err = growLoop(source)
	}
	if err != nil {
		return nil, errors.Join(err, source.Close())
	}
	return source, nil
}
