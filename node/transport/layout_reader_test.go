package transport

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/opencontainers/go-digest"
	"github.com/opencontainers/image-spec/specs-go"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/image"
)

// layoutWith writes a layout without the file oci-layout, which has the blobs of entries and unlisted.
func (b builder) layoutWith(entries []image.Descriptor, unlisted ...image.Descriptor) string {
	b.t.Helper()
	dir := b.t.TempDir()
	for _, d := range append(unlisted, entries...) {
		if err := WriteLayout(b.t.Context(), dir, d, "", b.s, nil); err != nil {
			b.t.Fatal(err)
		}
	}
	index := mustJSON(b.t, ocispec.Index{Versioned: specs.Versioned{SchemaVersion: 2}, Manifests: entries})
	if err := os.WriteFile(filepath.Join(dir, indexFile), index, 0o600); err != nil {
		b.t.Fatal(err)
	}
	if err := os.Remove(filepath.Join(dir, layoutFile)); err != nil {
		b.t.Fatal(err)
	}
	return dir
}

func ofKind(d image.Descriptor, kind, name string) image.Descriptor {
	d.Annotations = map[string]string{annotationKind: kind, annotationName: name}
	return d
}

func attachmentsIn(t *testing.T, dir, name string, want image.Descriptor) taken {
	t.Helper()
	dst, got := newStore(t), taken{}
	root, err := ReadLayout(t.Context(), dir, name, dst, nil)
	if err != nil {
		t.Fatal(err)
	}
	assertRoot(t, root, want)
	if err := AttachLayout(t.Context(), dir, root, dst, got.take); err != nil {
		t.Fatal(err)
	}
	return got
}

// hauler gives attachments their image's name, and tells them apart by the annotation "kind".
func TestHaulerLayout(t *testing.T) {
	t.Parallel()
	b := newBuilder(t)
	app, signature := b.manifest("amd64", b.layer("app", gzipped)), b.referring("", nil, "of app")
	sbom := b.referring("application/x.sbom", &app, "list")
	dir := b.layoutWith([]image.Descriptor{
		ofKind(signature, "dev.hauler/sigs", "quay.io/org/app:1"),
		ofKind(sbom, "dev.hauler/referrers", "quay.io/org/app:1"),
		ofKind(app, "dev.hauler/image", "quay.io/org/app:1"),
		ofKind(b.referring("", nil, "of db"), "dev.hauler/sigs", "quay.io/org/db:1"),
	}, b.referring("application/x.deleted", &app, "deleted"))
	for _, name := range []string{"", "quay.io/org/app:1"} {
		attachmentsIn(t, dir, name, app).wants(t,
			fmt.Sprint(app.Digest, " ", image.ReferrersTag(app.Digest), ".sig ", signature.Digest),
			fmt.Sprint(app.Digest, " application/x.sbom ", sbom.Digest))
	}
}

func TestUnlistedBundleOfCosign(t *testing.T) {
	t.Parallel()
	b := newBuilder(t)
	app := b.manifest("amd64", b.layer("app", gzipped))
	bundle := b.referring("application/x.bundle", &app, "signature")
	dir := b.layoutWith([]image.Descriptor{ofKind(app, "dev.cosignproject.cosign/image", "")}, bundle)
	attachmentsIn(t, dir, "", app).wants(t, fmt.Sprint(app.Digest, " application/x.bundle ", bundle.Digest))
}

// FuzzLayout sorts any index.json, whose layout has one blob.
func FuzzLayout(f *testing.F) {
	b := newBuilder(f)
	app := b.manifest("amd64")
	bundle, err := Documents(b.s)(f.Context(), b.referring("application/x.bundle", &app, "signature"))
	if err != nil {
		f.Fatal(err)
	}
	f.Add(image.IndexJSON(app, map[string]string{annotationKind: "dev.cosignproject.cosign/image"}), bundle)
	f.Fuzz(func(t *testing.T, index, blob []byte) {
		inMemory := func(b []byte) tarEntry {
			return tarEntry{size: int64(len(b)), content: func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(b)), nil }}
		}
		r := TreeReader{tree: tarTree{indexFile: inMemory(index), blobPath(digest.FromBytes(blob)): inMemory(blob)}}
		l, err := r.Layout(t.Context())
		if err != nil {
			return
		}
		for _, root := range l.Images() {
			for _, d := range l.Attached(root, root.Digest).all() {
				if err := image.CheckDescriptor(d); err != nil {
					t.Errorf("attachment %+v: %v", d, err)
				}
			}
		}
	})
}
