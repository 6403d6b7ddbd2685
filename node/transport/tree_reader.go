package transport

import (
	"cmp"
	"context"
	"fmt"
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

// IsLayout reports whether the directory or tar is an OCI layout.
func (r *TreeReader) IsLayout() (bool, error) { return isLayout(r.tree) }

// Layout returns the images of the layout, and their attachments.
func (r *TreeReader) Layout(ctx context.Context) (*Layout, error) {
	l, err := readLayout(ctx, r.tree)
	if err != nil {
		return nil, err
	}
	return l, l.addUnlisted(ctx, r.tree)
}

// SavedNames returns the names of each image in Docker's manifest.json. If one name has several images, the error
// matches ErrAmbiguous.
func (r *TreeReader) SavedNames() (names [][]string, _ error) {
	b, err := readText(r.tree, archiveFile)
	if err != nil {
		return nil, err
	}
	items, err := parseArchive(b)
	configs := map[string]string{} // by name
	for _, it := range items {
		for _, name := range it.RepoTags {
			name = cmp.Or(fullName(name), name)
			if config, ok := configs[name]; ok && config != it.Config {
				return nil, fmt.Errorf("%s gives the name %.200q to several images or platforms: %w", archiveFile, name, ErrAmbiguous)
			}
			configs[name] = it.Config
		}
		names = append(names, it.RepoTags)
	}
	return names, err
}
