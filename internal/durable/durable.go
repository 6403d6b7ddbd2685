// Package durable replaces files. After a power cut the old content is there or the new one, whole;
// once Write has returned, it is the new one.
package durable

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// Write puts a file there, or replaces it.
func Write(path string, content []byte, mode fs.FileMode) error {
	return WriteFunc(path, mode, func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	})
}

// WriteFunc is Write for content that is made meanwhile. If write fails, nothing changes.
func WriteFunc(path string, mode fs.FileMode, write func(io.Writer) error) error {
	out, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".*.part")
	if err != nil {
		return err
	}
	err = errors.Join(write(out), out.Chmod(mode), Sync(out), out.Close())
	if err == nil {
		err = os.Rename(out.Name(), path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(out.Name()))
	}
	return SyncDir(filepath.Dir(path))
}

// Sync has the content of a file survive a power cut, as far as its file system can: some that lead
// to other machines or programs cannot, and say so.
func Sync(f *os.File) error {
	err := f.Sync()
	if errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) {
		return nil
	}
	return err
}

// SyncDir has the names in a directory survive a power cut, which the sync of a file does not. A
// directory may take files of those who may not read it, and is left alone then.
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
