// Package durable replaces files atomically. After a power failure a file has either its complete old content or its
// complete new content. Once Write has returned, the new content is on disk.
package durable

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/dockchains/dockchain/internal/filesys"
)

// Write atomically creates or replaces the file at path, and syncs it to disk.
func Write(path string, content []byte, mode fs.FileMode) error {
	return WriteFunc(path, mode, func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	})
}

// WriteFunc is like Write, but calls write to stream the content. If write fails, the file is unchanged.
func WriteFunc(path string, mode fs.FileMode, write func(io.Writer) error) error {
	out, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".*.part")
	if err != nil {
		return err
	}
	err = errors.Join(write(out), filesys.TrySetMode(out, mode), Sync(out), out.Close())
	if err == nil {
		err = os.Rename(out.Name(), path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(out.Name()))
	}
	return SyncDir(filepath.Dir(path))
}

// Sync flushes f to disk. It ignores errors from file systems that do not support fsync, such as some network and FUSE
// file systems.
func Sync(f *os.File) error {
	err := f.Sync()
	if errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) {
		return nil
	}
	return err
}

// SyncDir flushes the entries of a directory to disk, which syncing a file does not do. It skips a directory that the
// user cannot read, since such a directory may still be writable.
func SyncDir(path string) error {
	dir, err := os.Open(path)
	if errors.Is(err, fs.ErrPermission) {
		return nil
	}
	if err != nil {
		return err
	}
	return errors.Join(Sync(dir), dir.Close())
}
