package transport

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

const proofType = "application/vnd.example.proof+json"

// withProof is a layout of an image that has a document beside it, listed as it may be.
func withProof(t testing.TB, content string, listed func(proof string, index func(entry string) string) string) (dir string, subject digest.Digest) {
	t.Helper()
	dir = t.TempDir()
	put := func(mediaType, body string) string {
		d := digest.FromString(body)
		path := filepath.Join(dir, "blobs", "sha256", d.Encoded())
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(body), 0o644)); err != nil {
			t.Fatal(err)
		}
		b, err := json.Marshal(image.Descriptor{MediaType: mediaType, Digest: d, Size: int64(len(body))})
		if err != nil {
			t.Fatal(err)
		}
		return string(b)
	}
	const manifest, index = "application/vnd.oci.image.manifest.v1+json", "application/vnd.oci.image.index.v1+json"
	config := put("application/vnd.oci.image.config.v1+json", `{"rootfs":{"type":"layers","diff_ids":[]}}`)
	img := fmt.Sprintf(`{"schemaVersion":2,"mediaType":%q,"config":%s,"layers":[]}`, manifest, config)
	root := put(manifest, img)
	proof := put(manifest, fmt.Sprintf(`{"schemaVersion":2,"mediaType":%q,"artifactType":%q,"config":%s,"layers":[%s],"subject":%s}`,
		manifest, proofType, put("application/vnd.oci.empty.v1+json", "{}"), put(proofType, content), root))
	entry := listed(proof, func(entry string) string {
		return put(index, fmt.Sprintf(`{"schemaVersion":2,"mediaType":%q,"manifests":[%s]}`, index, entry))
	})
	for name, text := range map[string]string{
		layoutFile: image.LayoutJSON, indexFile: fmt.Sprintf(`{"schemaVersion":2,"manifests":[%s]}`, strings.Trim(root+","+entry, ",")),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir, digest.FromString(img)
}

func TestReadBeside(t *testing.T) {
	t.Parallel()
	scratch, err := NewScratch()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = scratch.Close() })
	for name, tc := range map[string]struct {
		listed func(proof string, index func(string) string) string
		found  int
	}{
		"as oras does": {func(proof string, _ func(string) string) string { return proof }, 1},
		"in a list":    {func(proof string, index func(string) string) string { return index(proof) }, 1},
		"twice":        {func(proof string, index func(string) string) string { return proof + "," + index(proof) }, 1},
		"not at all":   {func(string, func(string) string) string { return "" }, 0},
		"too far down": {func(proof string, index func(string) string) string { return index(index(index(index(proof)))) }, 0},
	} {
		dir, subject := withProof(t, "proof", tc.listed)
		found, err := ReadBeside(t.Context(), dir, proofType, 100, scratch)
		if err != nil || len(found) != tc.found || tc.found > 0 && (found[0].Subject != subject || string(found[0].Content) != "proof") {
			t.Errorf("%s: %+v, %v", name, found, err)
		}
	}
	dir, _ := withProof(t, strings.Repeat("x", 101), func(proof string, _ func(string) string) string { return proof })
	if found, err := ReadBeside(t.Context(), dir, proofType, 100, scratch); !errors.Is(err, api.ErrCorruptFile) {
		t.Errorf("a large one: %d, %v", len(found), err)
	}
}

// Scratch identifies an image and detects corruption without storing its layers.
func TestScratch(t *testing.T) {
	t.Parallel()
	scratch, err := NewScratch()
	if err != nil {
		t.Fatal(err)
	}
	large := strings.Repeat("0123456789abcdef", scratchPrefixSize/16+10)
	d := digest.FromString(large)
	if err := scratch.Put(t.Context(), d, int64(len(large)), strings.NewReader(large)); err != nil {
		t.Fatal(err)
	}
	if size, err := scratch.Stat(d); err != nil || size != int64(len(large)) {
		t.Errorf("%d bytes, %v", size, err)
	}
	if err := scratch.Put(t.Context(), digest.FromString("other"), -1, strings.NewReader(large)); !errors.Is(err, api.ErrCorruptFile) {
		t.Errorf("another blob: %v", err)
	}
	if _, err := scratch.Open("sha256:../../etc/passwd"); err == nil {
		t.Error("a path was taken for a digest")
	}
	if err := scratch.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(scratch.dir); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("it is still there: %v", err)
	}
}

func FuzzReadBeside(f *testing.F) {
	dir, _ := withProof(f, "proof", func(proof string, _ func(string) string) string { return proof })
	index, err := os.ReadFile(filepath.Join(dir, indexFile))
	if err != nil {
		f.Fatal(err)
	}
	f.Add(index)
	f.Fuzz(func(t *testing.T, index []byte) {
		if err := os.WriteFile(filepath.Join(dir, indexFile), index, 0o644); err != nil {
			t.Fatal(err)
		}
		found, err := ReadBeside(t.Context(), dir, proofType, 100, nil)
		if err != nil {
			return
		}
		for _, one := range found {
			if string(one.Content) != "proof" {
				t.Errorf("%q", one.Content)
			}
		}
	})
}
