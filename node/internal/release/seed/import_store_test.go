package images

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"testing"
	"testing/iotest"

	"github.com/klauspost/compress/zstd"
	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/errdefs"
)

func TestImportMustSupplyPrivateBlob(t *testing.T) {
	t.Parallel()
	n := newListingNode(t)
	put := func(r io.Reader) error {
		store := NewImportStore(n.deps.Blobs, n.seeder, n.deps.Blobs.NewLease())
		return store.Put(t.Context(), n.layer.Digest, n.layer.Size, r)
	}
	missing := iotest.ErrReader(errdefs.ErrNotFound)
	if err := put(missing); !errors.Is(err, errdefs.ErrNotFound) {
		t.Errorf("a source without the blob: %v", err)
	}
	if err := put(bytes.NewReader(make([]byte, n.layer.Size))); !errors.Is(err, blobs.ErrDigestMismatch) {
		t.Errorf("a source with other bytes: %v", err)
	}
	must(t, put(bytes.NewReader(n.content[n.layer.Digest])))
	addOrigin(t, n.seeder, n.layer.Digest, access.Public)
	must(t, put(missing))
}

func TestBorrowedLayerMustMatchDiffID(t *testing.T) {
	t.Parallel()
	n := newListingNode(t)
	var gzipped bytes.Buffer
	w := gzip.NewWriter(&gzipped)
	_, err := w.Write([]byte("secret"))
	must(t, errors.Join(err, w.Close()))
	z, err := zstd.NewWriter(nil)
	must(t, err)
	for _, content := range [][]byte{[]byte("secret"), gzipped.Bytes(), z.EncodeAll([]byte("secret"), nil)} {
		for inDocker, want := range map[string]error{"secret": nil, "a public base": image.ErrBadManifest} {
			layer := n.put(ocispec.MediaTypeImageLayer, content)
			manifest, config := n.putManifest(layer, digest.FromString(inDocker))
			store := NewImportStore(n.deps.Blobs, n.seeder, n.deps.Blobs.NewLease())
			for _, d := range []image.Descriptor{layer, config, manifest} {
				f, err := store.Borrow(d.Digest)
				must(t, err)
				must(t, errors.Join(store.Put(t.Context(), d.Digest, d.Size, f), f.Close()))
			}
			if err := store.CheckBorrowed(t.Context(), manifest); !errors.Is(err, want) {
				t.Errorf("%.2q as %s: got %v, want %v", content, inDocker, err, want)
			}
		}
	}
}
