package transport

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

var (
	// ErrAmbiguous means that different tools could read different images from a source.
	ErrAmbiguous = errors.New("image archive can be read in two ways")
	// ErrElsewhere means that non-distributable layers, such as Windows base layers, are missing.
	ErrElsewhere = errors.New("only its vendor distributes it, and it is not here")
	// ErrDenied means that a registry denied access with the given credentials.
	ErrDenied = errors.New("registry denied access")
)

// Source is the read-only view of the blob store that images are exported from.
type Source interface {
	Open(d digest.Digest) (*os.File, error)
	Stat(d digest.Digest) (int64, error)
}

// Arriving is a Source for an image whose layers are still downloading. Its manifests and configs are already stored.
type Arriving interface {
	Source
	// Arrive opens a blob for reading while it downloads. If the blob does not match its digest, reading fails before
	// the end.
	Arrive(d digest.Digest) (io.ReadCloser, error)
	// Accepted waits until the image is complete and verified. An export must not be finalized until Accepted returns
	// nil.
	Accepted() error
}

// Blobs is the blob store as this package uses it. It must be safe for
// concurrent use.
type Blobs interface {
	Source
	// Put stores the content of r, which must have digest d and, unless size
	// is -1, that many bytes. It reads nothing when it has d already.
	Put(ctx context.Context, d digest.Digest, size int64, r io.Reader) error
	// Ingest stores the content of r and returns its digest and size.
	Ingest(ctx context.Context, alg digest.Algorithm, r io.Reader) (digest.Digest, int64, error)
}

// blobPath is where a layout keeps a blob.
func blobPath(d digest.Digest) string {
	return "blobs/" + d.Algorithm().String() + "/" + d.Encoded()
}

// Documents returns an image.Getter that reads indexes, manifests and configs from src.
func Documents(src Source) image.Getter {
	return func(_ context.Context, d image.Descriptor) ([]byte, error) {
		f, err := src.Open(d.Digest)
		if err != nil {
			return nil, err
		}
		defer f.Close()
		return readDocument(f, d.Size)
	}
}

// readDocument reads a small file, such as a manifest, from r. It fails unless r has exactly size bytes.
func readDocument(r io.Reader, size int64) ([]byte, error) {
	if size < 0 || size > image.MaxManifest {
		return nil, fmt.Errorf("document of %d bytes: %w", size, image.ErrTooLarge)
	}
	b, err := io.ReadAll(io.LimitReader(r, size+1))
	if err != nil {
		return nil, err
	}
	if int64(len(b)) != size {
		return nil, fmt.Errorf("document is not the %d bytes announced: %w", size, api.ErrCorruptFile)
	}
	return b, nil
}

// putDocument stores b, such as a manifest or config, in dst and returns its descriptor.
func putDocument(ctx context.Context, dst Blobs, mediaType string, b []byte) (image.Descriptor, error) {
	d := image.Descriptor{MediaType: mediaType, Digest: digest.FromBytes(b), Size: int64(len(b))}
	if err := dst.Put(ctx, d.Digest, d.Size, bytes.NewReader(b)); err != nil {
		return image.Descriptor{}, fmt.Errorf("storing %s: %w", d.Digest, err)
	}
	return d, nil
}

// copyVerified writes blob d from src to w. It returns api.ErrCorruptFile if the content does not match d, and the
// caller must then discard the output.
func copyVerified(ctx context.Context, w io.Writer, src Source, d image.Descriptor, m *meter) error {
	f, size, err := openBlob(src, d)
	if err != nil {
		return fmt.Errorf("reading %s: %w", d.Digest, err)
	}
	defer f.Close()
	v := d.Digest.Verifier()
	r := m.reader(ctx, d.Digest.String(), d.Size, io.LimitReader(f, d.Size))
	if size == d.Size {
		if _, err := copyAll(io.MultiWriter(w, v), r); err != nil {
			return fmt.Errorf("copying %s: %w", d.Digest, err)
		}
	}
	if size != d.Size || !v.Verified() {
		return fmt.Errorf("copying %s: %w", d.Digest, api.ErrCorruptFile)
	}
	r.finish()
	return nil
}

// openBlob opens a blob and returns its size. For an Arriving source, the size is taken from d.
func openBlob(src Source, d image.Descriptor) (io.ReadCloser, int64, error) {
	// Indexes are stored before the download starts, and that of a shared platform is no part of it.
	if a, ok := src.(Arriving); ok && !image.IsIndex(d.MediaType) {
		f, err := a.Arrive(d.Digest)
		return f, d.Size, err
	}
	f, err := src.Open(d.Digest)
	if err != nil {
		return nil, 0, err
	}
	fi, err := f.Stat()
	if err != nil {
		return nil, 0, errors.Join(err, f.Close())
	}
	return f, fi.Size(), nil
}

// copyAll is io.Copy with a buffer that suits disks.
func copyAll(w io.Writer, r io.Reader) (int64, error) {
	return io.CopyBuffer(struct{ io.Writer }{w}, struct{ io.Reader }{r}, make([]byte, copyBuffer))
}
