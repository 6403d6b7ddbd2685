package seed

import (
	"context"
	"encoding/json"
	"slices"
	"testing"

	"github.com/opencontainers/go-digest"
	"github.com/opencontainers/image-spec/specs-go"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// papers are documents by their digests.
type papers map[digest.Digest][]byte

func (w papers) put(t *testing.T, mediaType string, v any) image.Descriptor {
	t.Helper()
	b, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	d := digest.FromBytes(b)
	w[d] = b
	return image.Descriptor{MediaType: mediaType, Digest: d, Size: int64(len(b))}
}

func (w papers) get(_ context.Context, d image.Descriptor) ([]byte, error) { return w[d.Digest], nil }

func (w papers) manifest(t *testing.T, p ocispec.Platform, layers ...string) image.Descriptor {
	t.Helper()
	m := ocispec.Manifest{Versioned: specs.Versioned{SchemaVersion: 2}, MediaType: ocispec.MediaTypeImageManifest}
	m.Config = w.put(t, ocispec.MediaTypeImageConfig, ocispec.Image{Platform: p})
	for _, l := range layers {
		m.Layers = append(m.Layers, image.Descriptor{MediaType: ocispec.MediaTypeImageLayer, Digest: digest.FromString(l), Size: 1})
	}
	return w.put(t, m.MediaType, m)
}

// Each platform includes its own layers, shared layers, and the layers of its attestations.
func TestPlatformManifests(t *testing.T) {
	t.Parallel()
	w := papers{}
	amd64, arm64 := ocispec.Platform{OS: "linux", Architecture: "amd64"}, ocispec.Platform{OS: "linux", Architecture: "arm64", Variant: "v8"}
	one, other := w.manifest(t, amd64, "base", "amd64"), w.manifest(t, arm64, "base", "arm64")
	other.Platform = &arm64
	said := w.manifest(t, ocispec.Platform{}, "what is in amd64")
	said.Platform = &ocispec.Platform{OS: "unknown", Architecture: "unknown"}
	said.Annotations = map[string]string{"vnd.docker.reference.type": "attestation-manifest", "vnd.docker.reference.digest": one.Digest.String()}
	root := w.put(t, ocispec.MediaTypeImageIndex, ocispec.Index{
		Versioned: specs.Versioned{SchemaVersion: 2}, MediaType: ocispec.MediaTypeImageIndex, Manifests: []image.Descriptor{one, other, said},
	})
	all, err := PlatformManifests(t.Context(), root, w.get)
	if err != nil || len(all) != 2 || !slices.Equal(all[0].Platforms, []string{"linux/amd64"}) || !slices.Equal(all[1].Platforms, []string{"linux/arm64"}) {
		t.Fatalf("the image has %+v, %v", all, err)
	}
	img, err := image.Walk(t.Context(), root, w.get)
	if err != nil {
		t.Fatal(err)
	}
	m := image.TorrentMap{}
	for _, b := range img.Blobs {
		m.Blobs = append(m.Blobs, image.TorrentBlob{Digest: b.Digest, Size: b.Size})
	}
	for layer, want := range map[string][]digest.Digest{
		"base": {one.Digest, other.Digest}, "amd64": {one.Digest}, "arm64": {other.Digest}, "what is in amd64": {one.Digest},
	} {
		for _, manifest := range []digest.Digest{one.Digest, other.Digest} {
			has := slices.ContainsFunc(filterBlobs(m, all, []digest.Digest{manifest}), func(b image.TorrentBlob) bool { return b.Digest == digest.FromString(layer) })
			if has != slices.Contains(want, manifest) {
				t.Errorf("%s has %q: %t", manifest, layer, has)
			}
		}
	}
	if both := filterBlobs(m, all, []digest.Digest{one.Digest, other.Digest}); len(both) != len(m.Blobs) {
		t.Errorf("both platforms have %d of %d blobs", len(both), len(m.Blobs))
	}
}

// An accepted subsetRecord round-trips, and contains valid digests.
func FuzzKeptParts(f *testing.F) {
	const d = "sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
	held := store.Held{Infohash: authortest.FakeInfohash, Root: image.Descriptor{Digest: d}, Map: d}
	f.Add(peers.Encode(subsetRecord{Held: held, Manifests: []digest.Digest{d}}))
	f.Add(peers.Encode(subsetRecord{Held: held}))
	f.Add([]byte("{}"))
	f.Fuzz(func(t *testing.T, b []byte) {
		rec, err := decodeSubset(b)
		if err == nil && (string(peers.Encode(rec)) != string(b) || len(rec.Manifests) == 0 || image.CheckDigest(rec.Manifests[0]) != nil) {
			t.Errorf("%q is read as %+v", b, rec)
		}
	})
}
