package transport

import (
	"context"
	"fmt"
	"io"
	"io/fs"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
)

// A BlobOpener opens a blob and returns its size. For a missing blob, it returns fs.ErrNotExist. Many blobs are opened
// but never read, so it should transfer nothing before the first Read.
type BlobOpener func(context.Context, digest.Digest) (io.ReadCloser, int64, error)

// ReadContent copies the image root from a content store to dst. The result is the same as from an OCI layout with the
// same blobs. It reads only the layers that dst asks for.
func ReadContent(
	ctx context.Context, root image.Descriptor, open BlobOpener, dst Blobs, p Progress,
) (image.Descriptor, error) {
	t := contentTree(func(d digest.Digest) (io.ReadCloser, int64, error) { return open(ctx, d) })
	img, err := walkRoot(ctx, t, root)
	if err == nil {
		err = copyImage(ctx, img, t, dst, &meter{report: p})
	}
	if err != nil {
		return image.Descriptor{}, fmt.Errorf("reading %s: %w", root.Digest, err)
	}
	return img.Root, nil
}

// contentTree presents a content store as a layout that has only blobs, and cannot be listed.
type contentTree func(digest.Digest) (io.ReadCloser, int64, error)

func (t contentTree) open(name string) (file, error) {
	d, ok := blobName(name)
	if !ok {
		return file{}, fs.ErrNotExist
	}
	r, size, err := t(d)
	return file{ReadCloser: r, size: size}, err
}

func (contentTree) list(string) ([]string, error) { return nil, fs.ErrNotExist }
