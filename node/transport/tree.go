package transport

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/filetype"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// tree opens the files of a directory or archive by slash-separated path. A missing file returns fs.ErrNotExist.
type tree interface {
	open(name string) (file, error)
	// list returns the names in a directory, in any order.
	list(dir string) ([]string, error)
}

// file is one regular file of a tree.
type file struct {
	io.ReadCloser
	size int64
	// stored is the file's digest if it is already in the blob store, such as after streaming; otherwise "".
	stored digest.Digest
}

// dirTree is a directory; links that lead out of it are refused by Dir.
type dirTree struct{ root Dir }

func (t dirTree) open(name string) (file, error) {
	// Stat first: opening a named pipe would block.
	if fi, err := t.root.Stat(name); errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return file{}, err
	} else if err != nil {
		// Bazel symlinks to the base image's blobs. Following such links could publish files that are not the
		// author's, even if their digests match.
		return file{}, fmt.Errorf("%s leads out of the directory; use a copy made with cp -rL, which has no links: %w: %w", name, api.ErrBadArchive, err)
	} else if !fi.Mode().IsRegular() {
		return file{}, fmt.Errorf("%s is not a regular file: %w", name, api.ErrBadArchive)
	}
	f, err := t.root.Open(name)
	if err != nil {
		return file{}, err
	}
	fi, err := f.Stat()
	if err != nil {
		return file{}, errors.Join(err, f.Close())
	}
	return file{ReadCloser: f, size: fi.Size()}, nil
}

func (t dirTree) list(dir string) ([]string, error) { return t.root.List(dir) }

// subTree is a subdirectory of a tree.
type subTree struct {
	tree
	dir string
}

func (t subTree) open(name string) (file, error) { return t.tree.open(t.dir + "/" + name) }

func (t subTree) list(dir string) ([]string, error) { return t.tree.list(t.dir + "/" + dir) }

// readFile reads a small file whole.
func readFile(t tree, name string) ([]byte, error) {
	f, err := t.open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	b, err := readDocument(f, f.size)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", name, err)
	}
	return b, nil
}

// readText is readFile for files that have no digest, and may be edited by hand.
func readText(t tree, name string) ([]byte, error) {
	b, err := readFile(t, name)
	if err != nil {
		return nil, err
	}
	text, err := typed.Decode(b)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, filetype.Explain(b, fmt.Errorf("%w: %w", api.ErrBadArchive, err)))
	}
	return []byte(text), nil
}

// exists reports whether t has the named file.
func exists(t tree, name string) (bool, error) {
	f, err := t.open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return true, f.Close()
}

// treeGetter returns an image.Getter for the manifests and configs of a layout.
func treeGetter(t tree) image.Getter {
	return func(_ context.Context, d image.Descriptor) ([]byte, error) {
		f, err := t.open(blobPath(d.Digest))
		if errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("%w: %w", image.ErrNotFound, err)
		}
		if err != nil {
			return nil, err
		}
		defer f.Close()
		if err := f.checkSize(d); err != nil {
			return nil, err
		}
		return readDocument(f, d.Size)
	}
}

// checkSize returns api.ErrCorruptFile if f does not have the size in d. Only then does it read from f.
func (f file) checkSize(d image.Descriptor) error {
	if f.size == d.Size {
		return nil
	}
	head, _ := io.ReadAll(io.LimitReader(f, filetype.HeadSize)) // only improves the message
	cause := filetype.Explain(head, api.ErrCorruptFile)
	return fmt.Errorf("%s has %d bytes, its descriptor says %d: %w", d.Digest, f.size, d.Size, cause)
}
