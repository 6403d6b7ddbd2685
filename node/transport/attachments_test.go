package transport

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/opencontainers/go-digest"
	"github.com/opencontainers/image-spec/specs-go"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/image"
)

// referring makes a manifest that refers to another, or to none.
func (b builder) referring(artifactType string, subject *image.Descriptor, layer string) image.Descriptor {
	d := b.putJSON(ocispec.MediaTypeImageManifest, ocispec.Manifest{
		Versioned: specs.Versioned{SchemaVersion: 2}, MediaType: ocispec.MediaTypeImageManifest, ArtifactType: artifactType,
		Config: b.put(ocispec.MediaTypeEmptyJSON, []byte("{}")), Layers: []image.Descriptor{b.put("text/plain", []byte(layer))}, Subject: subject,
	})
	d.ArtifactType = artifactType
	return d
}

// taken collects what is handed to an Attach, as subject, how and digest.
type taken map[string]bool

func (t taken) take(subject digest.Digest, b Attached) {
	for _, d := range b.Referrers {
		t[fmt.Sprint(subject, " ", d.ArtifactType, " ", d.Digest)] = true
	}
	for tag, d := range b.Tagged {
		t[fmt.Sprint(subject, " ", tag, " ", d.Digest)] = true
	}
}

func (t taken) wants(test *testing.T, want ...string) {
	test.Helper()
	for _, w := range want {
		if !t[w] {
			test.Errorf("%s is missing", w)
		}
	}
	if len(t) != len(want) {
		test.Errorf("%d are there, want %d: %v", len(t), len(want), t)
	}
}

// Attachments of the image, its platforms and other attachments are imported, with or without the referrers API.
func TestRegistryAttached(t *testing.T) {
	t.Parallel()
	b := newBuilder(t)
	arm := b.manifest("arm64", b.layer("b", gzipped))
	root := b.index(on("amd64", b.manifest("amd64", b.layer("a", gzipped))), on("arm64", arm))
	sbom := b.referring("application/x.sbom", &arm, "what is in it")
	signed := b.referring("application/x.signature", &sbom, "signed")
	old := b.referring("", nil, "old form")
	broken := image.Descriptor{MediaType: ocispec.MediaTypeImageManifest, Digest: digest.FromString("not there"), Size: 9, ArtifactType: "application/x.lost"}
	sigTag := image.ReferrersTag(root.Digest) + ".sig"
	manifests := map[string]image.Descriptor{sigTag: old, sbom.Digest.String(): sbom, signed.Digest.String(): signed}
	lists := map[digest.Digest]image.Descriptor{arm.Digest: b.index(sbom, broken), sbom.Digest: b.index(signed)}
	for of, list := range lists {
		manifests[image.ReferrersTag(of)] = list
	}
	for _, listed := range []bool{true, false} {
		t.Run(fmt.Sprint("with a list ", listed), func(t *testing.T) {
			t.Parallel()
			host := serve(t, func(w http.ResponseWriter, r *http.Request) bool {
				dir, what := filepath.Split(r.URL.Path)
				d, ok := manifests[what]
				switch filepath.Base(dir) {
				case "manifests":
					if !ok || !listed && r.Method == http.MethodPut {
						return false
					}
				case "referrers":
					if d, ok = lists[digest.Digest(what)]; !listed {
						http.NotFound(w, r)
						return true
					}
					if !ok {
						d = b.index()
					}
				default:
					return false
				}
				w.Header().Set("Content-Type", d.MediaType)
				_, _ = w.Write(blob(t, b.s, d))
				return true
			})
			push(t, host, root, b.s)
			for _, d := range []image.Descriptor{sbom, signed, old} {
				img, err := image.Walk(t.Context(), d, Documents(b.s))
				if err != nil {
					t.Fatal(err)
				}
				for _, part := range img.Blobs[1:] {
					send(t, http.MethodPost, fmt.Sprintf("http://%s/v2/app/blobs/uploads/?digest=%s", host, part.Digest), "application/octet-stream", blob(t, b.s, part.Descriptor))
				}
			}
			dst, got := newStore(t), taken{}
			if _, err := ReadRegistry(t.Context(), host+"/app:1.0", RegistryOptions{Attach: new(Attach(got.take))}, dst, nil); err != nil {
				t.Fatal(err)
			}
			got.wants(t,
				fmt.Sprint(root.Digest, " ", sigTag, " ", old.Digest),
				fmt.Sprint(arm.Digest, " application/x.sbom ", sbom.Digest),
				fmt.Sprint(arm.Digest, " application/x.lost ", broken.Digest),
				fmt.Sprint(sbom.Digest, " application/x.signature ", signed.Digest))
			for _, d := range []image.Descriptor{sbom, signed, old} {
				assertImage(t, dst, d, b.s)
			}
		})
	}
}

// Attachments written by oras, cosign save or under cosign tags are imported, and not mistaken for images.
func TestLayoutAttached(t *testing.T) {
	t.Parallel()
	b := newBuilder(t)
	root := b.manifest("amd64", b.layer("a", gzipped))
	sbom := b.referring("application/x.sbom", &root, "what is in it")
	old, att := b.referring("", nil, "old form"), b.referring("", nil, "attested")
	tag := image.ReferrersTag(root.Digest)
	with := func(d image.Descriptor, key, value string) image.Descriptor {
		d.Annotations = map[string]string{key: value}
		return d
	}
	dir := t.TempDir()
	for _, d := range []image.Descriptor{root, sbom, old, att} {
		if err := WriteLayout(t.Context(), dir, d, "", b.s, nil); err != nil {
			t.Fatal(err)
		}
	}
	index := mustJSON(t, ocispec.Index{
		Versioned: specs.Versioned{SchemaVersion: 2}, MediaType: ocispec.MediaTypeImageIndex,
		Manifests: []image.Descriptor{
			with(old, "kind", "dev.cosignproject.cosign/sigs"), sbom, with(root, ocispec.AnnotationRefName, "1.0"),
			with(att, ocispec.AnnotationRefName, tag+".att"),
		},
	})
	if err := os.WriteFile(filepath.Join(dir, indexFile), index, 0o600); err != nil {
		t.Fatal(err)
	}
	dst, got := newStore(t), taken{}
	found, err := ReadLayout(t.Context(), dir, "", dst, nil)
	if err != nil {
		t.Fatal(err)
	}
	assertRoot(t, found, root)
	if err := AttachLayout(t.Context(), dir, found, dst, got.take); err != nil {
		t.Fatal(err)
	}
	got.wants(t,
		fmt.Sprint(root.Digest, " application/x.sbom ", sbom.Digest),
		fmt.Sprint(root.Digest, " ", tag, ".sig ", old.Digest),
		fmt.Sprint(root.Digest, " ", tag, ".att ", att.Digest))
	for _, d := range []image.Descriptor{sbom, old, att} {
		assertImage(t, dst, d, b.s)
	}
}

// Index children listed by oras, and attachments from cosign save, do not count as separate images.
func TestLayoutsOfOthers(t *testing.T) {
	t.Parallel()
	b := newBuilder(t)
	amd, arm := b.manifest("amd64", b.layer("a", gzipped)), b.manifest("arm64", b.layer("b", gzipped))
	root, old := b.index(on("amd64", amd), on("arm64", arm)), b.referring("", nil, "old form")
	named, kept, signed := root, amd, old
	named.Annotations = map[string]string{ocispec.AnnotationRefName: "1.0"}
	kept.Annotations, kept.ArtifactType = map[string]string{"kind": "dev.cosignproject.cosign/image"}, ocispec.MediaTypeImageConfig
	signed.Annotations, signed.ArtifactType = map[string]string{"kind": "dev.cosignproject.cosign/sigs"}, ocispec.MediaTypeImageConfig
	for want, all := range map[digest.Digest][]image.Descriptor{
		root.Digest: {arm, b.referring("application/x.sbom", &root, "what is in it"), named, amd},
		amd.Digest:  {kept, signed},
	} {
		dir := t.TempDir()
		for _, d := range all {
			if err := WriteLayout(t.Context(), dir, image.Descriptor{MediaType: d.MediaType, Digest: d.Digest, Size: d.Size}, "", b.s, nil); err != nil {
				t.Fatal(err)
			}
		}
		index := mustJSON(t, ocispec.Index{Versioned: specs.Versioned{SchemaVersion: 2}, MediaType: ocispec.MediaTypeImageIndex, Manifests: all})
		if err := os.WriteFile(filepath.Join(dir, indexFile), index, 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := ReadLayout(t.Context(), dir, "", newStore(t), nil); err != nil || got.Digest != want {
			t.Errorf("%s, %v, want %s", got.Digest, err, want)
		}
	}
}
