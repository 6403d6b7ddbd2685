package transport

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream"
)

// Fallback says where to find the blobs that an image's source lacks. The zero value finds none.
type Fallback struct {
	// Local opens a blob on this machine. It may be nil.
	Local func(digest.Digest) (*os.File, error)
	// Registries downloads the blobs that Local lacks. It may be nil.
	Registries *upstream.Client
}

// A BlobFinder reads the blobs of one image from a [Fallback]. It is not safe for concurrent use.
type BlobFinder struct {
	from    Fallback
	origins []string
	repo    *remoteRepo // the registry repository to download blobs from; nil until a download is needed
}

// Finder returns a BlobFinder for one image. origins lists the registry references (REPO@DIGEST) from which the image
// can be downloaded. The caller must close the BlobFinder.
func (f Fallback) Finder(origins []string) *BlobFinder { return &BlobFinder{from: f, origins: origins} }

// Copy writes the blob d to w. If it finds no intact copy, it returns api.ErrMissingBlobs, and w has received fewer
// than d.Size bytes.
func (f *BlobFinder) Copy(ctx context.Context, w io.Writer, d image.Descriptor) error {
	r, err := f.open(ctx, d)
	if err != nil {
		return missingBlob(ctx, d, err)
	}
	defer r.Close()
	v := newVerifiedReader(r, d)
	_, err = copyAll(w, v)
	if v.err != nil {
		return missingBlob(ctx, d, v.err)
	}
	return err
}

// missingBlob returns api.ErrMissingBlobs for blob d. It quotes cause without wrapping it, so that a fallback
// registry's "not found" or damaged blob is not mistaken for a fault in the image being read.
func missingBlob(ctx context.Context, d image.Descriptor, cause error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return fmt.Errorf("%w: found no copy of %.19s: %s", api.ErrMissingBlobs, d.Digest, cause.Error())
}

func (f *BlobFinder) open(ctx context.Context, d image.Descriptor) (io.ReadCloser, error) {
	if f.hasLocal(d) {
		return f.from.Local(d.Digest)
	}
	if err := f.connect(ctx); err != nil {
		return nil, err
	}
	if image.IsManifest(d.MediaType) { // registries do not serve manifests as blobs
		if _, err := f.repo.document(ctx, d); err != nil {
			return nil, err
		}
	}
	return f.repo.open(ctx, d)
}

// hasLocal reports whether this machine has an intact copy of d.
func (f *BlobFinder) hasLocal(d image.Descriptor) bool {
	if f.from.Local == nil {
		return false
	}
	file, err := f.from.Local(d.Digest)
	if err != nil {
		return false
	}
	defer file.Close()
	_, err = copyAll(io.Discard, newVerifiedReader(file, d))
	return err == nil
}

// connect sets f.repo, if it is nil, to the first repository in f.origins that has the image. It requests the
// manifest, because a mirror may serve only the blobs of images that it has approved.
func (f *BlobFinder) connect(ctx context.Context) error {
	if f.repo != nil {
		return nil
	}
	if f.from.Registries == nil || len(f.origins) == 0 {
		return errors.New("no registry is known to have the image")
	}
	var errs []error
	for _, origin := range f.origins {
		ref, err := parseDockerRef(origin)
		if err == nil {
			f.repo, _, err = openRemote(ctx, f.from.Registries, ref)
		}
		if err == nil {
			return nil
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// Close closes the connections that the BlobFinder opened for itself.
func (f *BlobFinder) Close() error {
	if f.repo == nil {
		return nil
	}
	return f.repo.close()
}

// verifiedReader reads one blob. It returns the last bytes only if the whole blob matches its digest.
type verifiedReader struct {
	r        io.LimitedReader
	verifier digest.Verifier
	err      error // why reading failed; never io.EOF
}

func newVerifiedReader(r io.Reader, d image.Descriptor) *verifiedReader {
	return &verifiedReader{r: io.LimitedReader{R: r, N: d.Size}, verifier: d.Digest.Verifier()}
}

func (v *verifiedReader) Read(p []byte) (int, error) {
	n, err := v.r.Read(p)
	_, _ = v.verifier.Write(p[:n]) // never fails
	switch {
	case v.r.N == 0 && v.verifier.Verified():
		return n, io.EOF
	case v.r.N == 0 || errors.Is(err, io.EOF):
		n, err = 0, api.ErrCorruptFile
	}
	v.err = err
	return n, err
}
