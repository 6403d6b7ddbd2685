package blobs

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/dockchains/dockchain/internal/durable"
)

// fileSystem abstracts the store's writes to disk, so that tests can inject errors, a full disk or a crash.
type fileSystem interface {
	Create(dir string) (file, error)              // creates a uniquely named file
	Edit(path string) (file, error)               // opens an existing file for writing
	Begin(path string) error                      // creates an empty file
	Extend(path string, size int64) (file, error) // opens a file of the given size for appending
	Rename(from, to string) error
	Remove(path string) error
	SyncDir(dir string) error
}

type file interface {
	io.Writer
	Name() string
	Sync() error
	Chmod(fs.FileMode) error
	Close() error
}

type osFileSystem struct{}

func (osFileSystem) Create(dir string) (file, error) {
	f, err := os.CreateTemp(dir, "*")
	if err != nil {
		return nil, err
	}
	return newSyncingFile(f, 0), nil
}

// syncingFile is a sequentially written file that is synced in the background.
type syncingFile struct {
	*os.File
	written int64
	syncer  syncer
}

func newSyncingFile(f *os.File, size int64) *syncingFile {
	return &syncingFile{File: f, written: size, syncer: syncer{sync: f.Sync, synced: size}}
}

func (f *syncingFile) Write(b []byte) (int, error) {
	n, err := f.File.Write(b)
	f.written += int64(n)
	f.syncer.advance(f.written)
	return n, err
}

func (f *syncingFile) Sync() error {
	if err := f.syncer.wait(); err != nil {
		return err
	}
	return f.File.Sync()
}

// Close closes the file, and also returns any background sync error.
func (f *syncingFile) Close() error { return errors.Join(f.syncer.wait(), f.File.Close()) }

func (osFileSystem) Edit(path string) (file, error) {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	return f, nil
}

func (osFileSystem) Begin(path string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	return f.Close()
}

func (osFileSystem) Extend(path string, size int64) (file, error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return nil, err
	}
	return newSyncingFile(f, size), nil
}

func (osFileSystem) Rename(from, to string) error { return os.Rename(from, to) }
func (osFileSystem) Remove(path string) error     { return os.Remove(path) }
func (osFileSystem) SyncDir(dir string) error     { return durable.SyncDir(dir) }

// makeDir creates the directory dir and syncs its parent directory, so that dir survives a power failure.
func makeDir(fsys fileSystem, parent, dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("making %s: %w", dir, err)
	}
	if err := fsys.SyncDir(parent); err != nil {
		return fmt.Errorf("syncing %s: %w", parent, err)
	}
	return nil
}
