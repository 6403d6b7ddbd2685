package main

import (
	"bytes"
	"crypto/x509"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/validate"
)

// standIn writes a small file in the place of a program.
func standIn(t *testing.T, content string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "program")
	if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func written(t *testing.T, dir string, content string) v1.Hash {
	t.Helper()
	r := release{version: "v1.2.3", created: time.Unix(1e9, 0).UTC()}
	for _, p := range platforms {
		r.programs = append(r.programs, program{p, standIn(t, content+p.Architecture), standIn(t, "sidecar"), nil})
	}
	digest, err := r.write(dir)
	if err != nil {
		t.Fatal(err)
	}
	return digest
}

// The image is reproducible, so that anyone can verify it against the source.
func TestImageIsReproducible(t *testing.T) {
	t.Parallel()
	one, two := t.TempDir(), filepath.Join(t.TempDir(), "new")
	first := written(t, one, "program for ")
	if second := written(t, two, "program for "); first != second {
		t.Errorf("written twice: %s and %s", first, second)
	}
	for _, name := range []string{"index.json", "manifest.json", "oci-layout"} {
		a, errA := os.ReadFile(filepath.Join(one, name))
		b, errB := os.ReadFile(filepath.Join(two, name))
		if errA != nil || errB != nil || !bytes.Equal(a, b) {
			t.Errorf("%s: %s (%v) and %s (%v)", name, a, errA, b, errB)
		}
	}
	if other := written(t, one, "other program for "); first == other {
		t.Error("other programs have the same digest")
	}
	index, err := layout.ImageIndexFromPath(one)
	if err != nil {
		t.Fatal(err)
	}
	if err := validate.Index(index); err != nil {
		t.Errorf("replacing an earlier layout: %v", err)
	}
	blobs, err := os.ReadDir(filepath.Join(one, "blobs", "sha256"))
	if want := 1 + 3*3 + 1; err != nil || len(blobs) != want { // index; manifest, configuration, program; certificates
		t.Errorf("%d blobs, want %d: %v", len(blobs), want, err)
	}
}

func TestForeignDirectoryIsLeftAlone(t *testing.T) {
	t.Parallel()
	file := standIn(t, "precious")
	r := release{programs: []program{{platforms[0], file, file, nil}}}
	if _, err := r.write(filepath.Dir(file)); err == nil {
		t.Error("it wrote into a directory with something else in it")
	}
	if left, err := os.ReadDir(filepath.Dir(file)); err != nil || len(left) != 1 {
		t.Errorf("left: %v, %v", left, err)
	}
}

func TestImageHasLicenses(t *testing.T) {
	t.Parallel()
	entries, err := licenseEntries(t.Context(), platforms[0])
	if err != nil {
		t.Fatal(err)
	}
	base, err := buildLayer()
	if err != nil {
		t.Fatal(err)
	}
	file := standIn(t, "program")
	image, err := release{}.image(base, program{platforms[0], file, file, entries})
	if err != nil {
		t.Fatal(err)
	}
	files, err := io.ReadAll(mutate.Extract(image))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"licenses/LICENSE", "licenses/THIRD_PARTY_LICENSES", "anacrolix/torrent@"} {
		if !bytes.Contains(files, []byte(want)) {
			t.Errorf("the image lacks %s", want)
		}
	}
}

func TestCertificates(t *testing.T) {
	t.Parallel()
	pem, err := certificates()
	if err != nil {
		t.Fatal(err)
	}
	if !x509.NewCertPool().AppendCertsFromPEM(pem) || bytes.Count(pem, []byte("BEGIN")) < 100 {
		t.Errorf("%d bytes of certificates", len(pem))
	}
}
