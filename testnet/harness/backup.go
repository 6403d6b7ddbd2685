package testnet

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// Backup copies the data directory of a stopped node and returns the path of the copy.
func (n *Node) Backup() (dir string) {
	n.t.Helper()
	n.net.mu.Lock()
	n.net.backups++
	dir = filepath.Join(n.net.dir, fmt.Sprintf("b%d", n.net.backups))
	n.net.mu.Unlock()
	if err := copyTree(n.home, dir); err != nil {
		n.t.Fatalf("copying the data of %s: %v", n, err)
	}
	return dir
}

// Restore replaces the data directory of a stopped node with a copy of dir.
func (n *Node) Restore(dir string) *Node {
	n.t.Helper()
	err := os.RemoveAll(n.home)
	if err == nil {
		err = copyTree(dir, n.home)
	}
	if err != nil {
		n.t.Fatalf("restoring the data of %s: %v", n, err)
	}
	return n
}

// copyTree copies directories and regular files with their modes.
func copyTree(from, to string) error {
	return filepath.WalkDir(from, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name, err := filepath.Rel(from, path)
		if err != nil {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		switch {
		case d.IsDir():
			return os.MkdirAll(filepath.Join(to, name), info.Mode().Perm())
		case !info.Mode().IsRegular():
			return nil // a socket left by a crashed node
		}
		return copyFile(path, filepath.Join(to, name), info)
	})
}

// copyFile copies a file and preserves its holes, because the database's log and reserve files are large and sparse.
func copyFile(from, to string, info fs.FileInfo) (err error) {
	src, err := os.Open(from)
	if err != nil {
		return err
	}
	defer src.Close()
	dst, err := os.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_WRONLY, info.Mode().Perm())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, dst.Close()) }()
	for end := int64(0); ; {
		start, err := src.Seek(end, unix.SEEK_DATA)
		if errors.Is(err, unix.ENXIO) { // no more data
			return dst.Truncate(info.Size())
		} else if err != nil {
			return err
		}
		if end, err = src.Seek(start, unix.SEEK_HOLE); err != nil {
			return err
		}
		if _, err := io.Copy(io.NewOffsetWriter(dst, start), io.NewSectionReader(src, start, end-start)); err != nil {
			return err
		}
	}
}
