package archive

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

func tarOf(t testing.TB, names ...string) []byte {
	t.Helper()
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, name := range names {
		if err := w.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: name, Size: int64(len(name)), Mode: 0o644}); err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(w, name); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func parcelIn(t testing.TB, content []byte) (f *os.File, p bundle, ok bool, err error) {
	t.Helper()
	name := filepath.Join(t.TempDir(), "file.tar")
	if err := os.WriteFile(name, content, 0o600); err != nil {
		t.Fatal(err)
	}
	if f, err = os.Open(name); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.Close() })
	p, ok, err = openBundle(t.Context(), f)
	return f, p, ok, err
}

func TestBundlesFromMacOS(t *testing.T) {
	t.Parallel()
	if _, _, ok, err := parcelIn(t, tarOf(t, "._abc", "0/._layer.tar", "0/layer.tar", "._manifest.json", "manifest.json")); ok || err != nil {
		t.Errorf("an image is taken for a parcel: %v, %v", ok, err)
	}
	if _, p, ok, err := parcelIn(t, tarOf(t, "._a.tar", "a.tar", "._a.tar.sig", "a.tar.sig")); !ok || err != nil || p.archive != "a.tar" || len(p.unreadable) != 1 {
		t.Errorf("%+v, %v, %v", p, ok, err)
	}
}

// FuzzParcel checks that any file yields a readable bundled archive, no bundle, or an error.
func FuzzParcel(f *testing.F) {
	f.Add(tarOf(f, "a.tar", "a.tar.sig"))
	f.Add(tarOf(f, "manifest.json", "0/layer.tar"))
	f.Add(tarOf(f, "a.tar.sig"))
	f.Add([]byte("\x1f\x8b\x08\x00"))
	f.Fuzz(func(t *testing.T, content []byte) {
		file, p, ok, err := parcelIn(t, content)
		if err != nil && !errors.Is(err, ErrNotOne) && !errors.Is(err, api.ErrBadArchive) {
			return // of a decoder
		}
		if err != nil || !ok {
			return
		}
		r, end, err := p.open(file)
		if err != nil {
			t.Fatalf("%s is there, and cannot be opened: %v", p.archive, err)
		}
		defer end()
		_, _ = io.CopyN(io.Discard, r, 1<<20) // it may be cut
	})
}
