package transport

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/node/image"
)

// Disk is the file system in which source and target paths are resolved. The default is [OwnDisk]; use [On] to
// override it.
type Disk interface {
	// Split splits "PATH[:NAME]" into a path on this disk and an image name, like [SplitPath].
	Split(ctx context.Context, s string) (path, name string)
	Stat(ctx context.Context, path string) (fs.FileInfo, error)
	Open(ctx context.Context, path string) (*os.File, error)
	// OpenDir opens a directory. If write is set, a missing directory is created.
	OpenDir(ctx context.Context, path string, write bool) (Dir, error)
	// Write creates or replaces a file atomically. Special files such as pipes are written directly. The writer is an
	// *os.File.
	Write(ctx context.Context, path string, write func(io.Writer) error) error
}

// Dir is a directory that neither names nor symlinks can escape. Names are slash-separated.
type Dir interface {
	Stat(name string) (fs.FileInfo, error)
	Open(name string) (*os.File, error)
	// Names lists the directory's entries. A very long list is truncated.
	Names() ([]string, error)
	// List lists all entries of a subdirectory. It fails if there are more than 10,000.
	List(dir string) ([]string, error)
	// Lock waits for an exclusive write lock on the directory, and holds it until Close.
	Lock(ctx context.Context) error
	// Write creates or replaces a file atomically, creating parent directories. The writer is an *os.File.
	Write(name string, write func(io.Writer) error) error
	Close() error
}

type diskKey struct{}

// On returns a context that makes this package access files through d.
func On(ctx context.Context, d Disk) context.Context { return context.WithValue(ctx, diskKey{}, d) }

// DiskOf returns the Disk set by [On], or OwnDisk.
func DiskOf(ctx context.Context) Disk {
	if d, ok := ctx.Value(diskKey{}).(Disk); ok {
		return d
	}
	return OwnDisk{}
}

// OwnDisk is the local file system, accessed with this process's permissions.
type OwnDisk struct{}

// Split implements Disk.
func (OwnDisk) Split(_ context.Context, s string) (path, name string) { return SplitPath(s) }

// Stat implements Disk.
func (OwnDisk) Stat(_ context.Context, path string) (fs.FileInfo, error) { return os.Stat(path) }

// Open implements Disk.
func (OwnDisk) Open(_ context.Context, path string) (*os.File, error) { return os.Open(path) }

// OpenDir implements Disk.
func (OwnDisk) OpenDir(_ context.Context, path string, write bool) (Dir, error) {
	if write {
		if err := os.MkdirAll(path, 0o755); err != nil {
			return nil, err
		}
	}
	r, err := os.OpenRoot(path)
	if err != nil {
		return nil, err
	}
	return &localDir{Root: r}, nil
}

// Write implements Disk.
func (OwnDisk) Write(_ context.Context, path string, write func(io.Writer) error) error {
	if st, err := os.Stat(path); err == nil && !st.Mode().IsRegular() {
		f, err := os.OpenFile(path, os.O_WRONLY, 0)
		if err != nil {
			return err
		}
		return errors.Join(write(f), f.Close())
	}
	removeAbandonedParts(path)
	f, unlock, err := createPart(path)
	if err != nil {
		return err
	}
	defer unlock()
	part := f.Name()
	if err = errors.Join(write(f), durable.Sync(f), f.Close()); err == nil {
		err = os.Rename(part, path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(part))
	}
	return durable.SyncDir(filepath.Dir(path))
}

// localDir implements Dir with os.Root, which keeps symlinks from escaping.
type localDir struct {
	*os.Root
	unlock func() error // releases the directory's write lock; nil if it is not held
}

// maxNames limits the result of Names. It is enough to recognize a directory's format.
const maxNames = 1000

// maxListed limits the result of List. So many names of blobs fit into one response of package lent.
const maxListed = 10_000

func (d *localDir) Names() ([]string, error) { return d.firstNames(".", maxNames) }

func (d *localDir) List(dir string) ([]string, error) {
	names, err := d.firstNames(dir+"/.", maxListed+1) // with the dot, a named pipe fails instead of blocking
	if len(names) > maxListed {
		return nil, fmt.Errorf("%s has more than %d files: %w", dir, maxListed, image.ErrTooLarge)
	}
	return names, err
}

func (d *localDir) firstNames(dir string, n int) ([]string, error) {
	f, err := d.Root.Open(dir)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	names, err := f.Readdirnames(n)
	if errors.Is(err, io.EOF) {
		err = nil // it is empty
	}
	return names, err
}

func (d *localDir) Lock(ctx context.Context) (err error) {
	d.unlock, err = lockLayout(ctx, d.Root)
	return err
}

func (d *localDir) Write(name string, write func(io.Writer) error) error {
	if err := d.MkdirAll(path.Dir(name), 0o755); err != nil {
		return err
	}
	part := name + partSuffix
	f, err := d.OpenFile(part, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	if err := errors.Join(write(f), durable.Sync(f), f.Close()); err != nil {
		return errors.Join(err, d.Remove(part))
	}
	if err := d.Rename(part, name); err != nil {
		return err
	}
	return durable.SyncDir(filepath.Join(d.Root.Name(), filepath.FromSlash(path.Dir(name))))
}

func (d *localDir) Close() error {
	var err error
	if d.unlock != nil {
		err = d.unlock()
	}
	return errors.Join(err, d.Root.Close())
}

// LayoutOf returns the directory of path, and reports whether path is a layout's index.json or oci-layout file.
func LayoutOf(path string) (dir string, ok bool) {
	base := filepath.Base(path)
	return filepath.Dir(path), base == indexFile || base == layoutFile
}
