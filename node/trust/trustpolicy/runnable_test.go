package trustpolicy

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

func tarWith(t testing.TB, name string) string {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	if err := errors.Join(w.WriteHeader(&tar.Header{Name: name}), w.Close()); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func gzipped(content string) string {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, _ = io.WriteString(w, content)
	_ = w.Close()
	return b.String()
}

func TestInspectBlob(t *testing.T) {
	t.Parallel()
	sbom, layer := `{"name":"`+strings.Repeat("x", 9000)+`"}`, tarWith(t, "bin/sh")
	for name, c := range map[string]struct {
		content  string
		runnable bool
	}{
		"empty config":        {"{}", false},
		"SBOM":                {sbom, false},
		"gzipped SBOM":        {gzipped(sbom), false},
		"binary signature":    {strings.Repeat("\xd2\x84\x00", 400), false},
		"tar":                 {layer, true},
		"tar posing as JSON":  {tarWith(t, `{"a":1}`), true},
		"tar with PAX header": {tarWith(t, strings.Repeat("x", 5000)), true},
		"gzipped tar":         {gzipped(layer), true},
		"two gzip members":    {gzipped(layer[:9]) + gzipped(layer[9:]), true},
		"gzipped twice":       {gzipped(gzipped(layer)), true},
		"skippable zstd":      {"\x5f\x2a\x4d\x18", true},
		"WebAssembly":         {"\x00asm\x01", true},
	} {
		blob := image.Descriptor{Digest: digest.FromString(c.content), Size: int64(len(c.content))}
		if got, err := inspectBlob(strings.NewReader(c.content), blob); got != c.runnable || err != nil {
			t.Errorf("%s: runnable = %v, %v", name, got, err)
		}
		if _, err := inspectBlob(strings.NewReader("other"), blob); !errors.Is(err, api.ErrDamaged) {
			t.Errorf("%s, with other content: %v", name, err)
		}
	}
}

func TestAttachmentForm(t *testing.T) {
	t.Parallel()
	type desc = image.Descriptor
	manifest := func(config string, layers ...desc) image.Document {
		return image.Document{Config: &desc{MediaType: config}, Layers: layers, Kind: image.KindManifest}
	}
	index := func(m desc) image.Document { return image.Document{Kind: image.KindIndex, Manifests: []desc{m}} }
	const config, empty, other = ocispec.MediaTypeImageConfig, ocispec.MediaTypeEmptyJSON, "application/example"
	for name, c := range map[string]struct {
		doc  image.Document
		want bool
	}{
		"cosign":               {manifest(config, desc{MediaType: other}), true},
		"oras":                 {manifest(empty, desc{MediaType: ocispec.MediaTypeImageLayer}), true},
		"referrers":            {index(desc{ArtifactType: other}), true},
		"image":                {manifest(config, desc{MediaType: ocispec.MediaTypeImageLayer}), false},
		"image without layers": {manifest(config), false},
		"too large":            {manifest(empty, desc{MediaType: other, Size: maxAttachmentBytes + 1}), false},
		"list of images":       {index(desc{}), false},
		"list of platforms":    {index(desc{ArtifactType: other, Platform: &ocispec.Platform{}}), false},
		"embedded manifest":    {index(desc{ArtifactType: other, Data: []byte("{}")}), false},
	} {
		if got := hasAttachmentForm(&c.doc); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func FuzzIsRunnable(f *testing.F) {
	f.Add(tarWith(f, "bin/sh"))
	f.Add(gzipped("{}"))
	f.Fuzz(func(t *testing.T, content string) {
		_, err := tar.NewReader(strings.NewReader(content)).Next()
		if !isRunnable(strings.NewReader(content)) && err == nil {
			t.Error("a tar archive is not runnable")
		}
	})
}
