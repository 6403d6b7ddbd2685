package seed

import (
	"bytes"
	"compress/gzip"
	"errors"
	"os"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/store/damage/damagetest"
)

// emptyLayers returns an empty tar in each format.
func emptyLayers() map[string][]byte {
	tar := make([]byte, 1024)
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	_, _ = z.Write(tar) // into memory
	_ = z.Close()
	return map[string][]byte{
		"tar":          tar,
		"gzip":         b.Bytes(),
		"gzip streams": bytes.Repeat(b.Bytes(), 2),
		"zstd":         zstd.EncodeTo(nil, tar),
	}
}

func newTarSeeder(t testing.TB) testServices {
	store, err := blobs.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return testServices{Content: &Content{deps: ContentDeps{Blobs: store}}, Tars: NewTars(t.TempDir(), TarsDeps{Blobs: store})}
}

func TestNoTarWithoutDirectory(t *testing.T) {
	t.Parallel()
	s := newTarSeeder(t)
	s.dir = ""
	for format, layer := range emptyLayers() {
		d, err := s.PutBytes(t.Context(), layer)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := s.TarOf(t.Context(), d); !errors.Is(err, errNoCacheDir) {
			t.Errorf("%s: got %v, want errNoCacheDir", format, err)
		}
	}
}

func TestDamagedTarIsComputedAgain(t *testing.T) {
	t.Parallel()
	s := newTarSeeder(t)
	d, err := s.PutBytes(t.Context(), emptyLayers()["gzip"])
	if err != nil {
		t.Fatal(err)
	}
	for _, way := range damagetest.Ways() {
		_, err := s.TarOf(t.Context(), d)
		if _, ok := s.SavedTar(d); !ok {
			t.Fatalf("it was not saved: %v", err)
		}
		damagetest.Apply(t, way, s.TarFile(d))
		if _, ok := s.SavedTar(d); ok {
			t.Errorf("a file that is %s counts", way)
		}
	}
	if err := os.WriteFile(s.TarFile(d), append([]byte(`{"size":1}`), make([]byte, 8)...), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, ok := s.SavedTar(d); !ok {
		t.Error("a file of an earlier release does not count")
	}
}

// A download that breaks, even between two streams, leaves no description.
func FuzzTarFrom(f *testing.F) {
	for _, layer := range emptyLayers() {
		f.Add(layer)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		s, d := newTarSeeder(t), digest.FromBytes(b)
		_, err := s.TarFrom(t.Context(), d, int64(len(b))+1, bytes.NewReader(b))
		if _, ok := s.SavedTar(d); ok || err == nil || len(s.SeekableCopies()) > 0 {
			t.Fatalf("a part of a layer was described: %v", err)
		}
		got, err := s.TarFrom(t.Context(), d, int64(len(b)), bytes.NewReader(b))
		if _, putErr := s.PutBytes(t.Context(), b); err == nil && !s.HasDiffID(t.Context(), d, got.Digest) {
			t.Errorf("the layer does not unpack to %s: %v", got.Digest, putErr)
		}
	})
}
