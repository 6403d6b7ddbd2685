package seed_test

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

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/release/seed/seedtest"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/access"
)

func TestImportMustSupplyPrivateBlob(t *testing.T) {
	t.Parallel()
	n := seedtest.NewNode(t, seedtest.OpenLogs(t))
	put := func(r io.Reader) error {
		store := seed.NewImportStore(n.Logs.Blobs, n.Seeder.Gates, n.Seeder.Tars, n.Logs.Blobs.NewLease())
		return store.Put(t.Context(), n.Layer.Digest, n.Layer.Size, r)
	}
	missing := iotest.ErrReader(api.ErrNotFound)
	if err := put(missing); !errors.Is(err, api.ErrNotFound) {
		t.Errorf("a source without the blob: %v", err)
	}
	if err := put(bytes.NewReader(make([]byte, n.Layer.Size))); !errors.Is(err, blobs.ErrDigestMismatch) {
		t.Errorf("a source with other bytes: %v", err)
	}
	must(t, put(bytes.NewReader(n.Content[n.Layer.Digest])))
	seedtest.AddOrigin(t, n.Logs, n.Layer.Digest, access.Public)
	must(t, put(missing))
}

func TestBorrowedLayerMustMatchDiffID(t *testing.T) {
	t.Parallel()
	n := seedtest.NewNode(t, seedtest.OpenLogs(t))
	var gzipped bytes.Buffer
	w := gzip.NewWriter(&gzipped)
	_, err := w.Write([]byte("secret"))
	must(t, errors.Join(err, w.Close()))
	z, err := zstd.NewWriter(nil)
	must(t, err)
	for _, content := range [][]byte{[]byte("secret"), gzipped.Bytes(), z.EncodeAll([]byte("secret"), nil)} {
		for inDocker, want := range map[string]error{"secret": nil, "a public base": image.ErrBadManifest} {
			layer := n.Put(ocispec.MediaTypeImageLayer, content)
			manifest, config := n.PutManifest(layer, digest.FromString(inDocker))
			store := seed.NewImportStore(n.Logs.Blobs, n.Seeder.Gates, n.Seeder.Tars, n.Logs.Blobs.NewLease())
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

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
