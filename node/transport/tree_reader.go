package transport

import (
	"context"
	"io"

	"github.com/dockchains/dockchain/node/image"
)

// A TreeReader reads the files of a directory or tar that holds several images. Names cannot lead out of it. It is safe
// for concurrent use.
type TreeReader struct {
	tree tree
	done func()
}

// OpenTree opens the directory or tar at path. If a tar can be read only once, as a compressed one, its blobs go to dst.
func OpenTree(ctx context.Context, path string, dst Blobs) (*TreeReader, error) {
	t, done, err := openTree(ctx, path, dst)
	if err != nil {
		return nil, unreadable(err)
	}
	return &TreeReader{t, done}, nil
}

// Close closes the directory or tar.
func (r *TreeReader) Close() { r.done() }

// Open opens a file, and returns its size. A missing file matches fs.ErrNotExist.
func (r *TreeReader) Open(name string) (io.ReadCloser, int64, error) {
	f, err := r.tree.open(name)
	return f.ReadCloser, f.size, err
}

// OpenBlob opens a blob of the layout, if it has the size in d. It does not verify the content.
func (r *TreeReader) OpenBlob(d image.Descriptor) (io.ReadCloser, error) {
	f, err := r.tree.open(blobPath(d.Digest))
	if err != nil {
		return nil, err
	}
	if err := f.checkSize(d); err != nil {
		_ = f.Close()
		return nil, err
	}
	return f, nil
}

// Index returns the entries of the layout's index.json.
func (r *TreeReader) Index() ([]image.Descriptor, error) { return readIndex(r.tree) }

// SavedNames returns the names of each image in Docker's manifest.json.
func (r *TreeReader) SavedNames() (names [][]string, _ error) {
	b, err := readText(r.tree, archiveFile)
	if err != nil {
		return nil, err
	}
	items, err := parseArchive(b)
	for _, it := range items {
		names = append(names, it.RepoTags)
	}
	return names, err
}
