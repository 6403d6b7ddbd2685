package registry

import (
	"slices"
	"testing"

	"github.com/opencontainers/image-spec/specs-go"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/image"
)

func TestPushHasLimitsOfPublish(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	img := makeImage(t, "layer")
	for range image.MaxDepth {
		f.want(f.push("a/b", "v1", img), 201)
		img = indexOf(t, slices.Repeat([]*image.Descriptor{img.descriptor()}, 30)...)
	}
	put := func(repo, mediaType string) answer {
		return f.do("PUT", "/v2/"+repo+"/manifests/v2", img.manifest, "Content-Type", mediaType)
	}
	f.want(put("a/b", ocispec.MediaTypeImageIndex), 413)
	f.want(put("a/other", ocispec.MediaTypeImageIndex), 404)

	config := f.pushBlob("a/b", make([]byte, image.MaxManifest+1))
	for mediaType, status := range map[string]int{ocispec.MediaTypeImageConfig: 413, "application/x.model": 201} {
		img.encode(t, ocispec.Manifest{
			Versioned: specs.Versioned{SchemaVersion: 2},
			Config:    image.Descriptor{MediaType: mediaType, Digest: config, Size: image.MaxManifest + 1},
		})
		f.want(put("a/b", ocispec.MediaTypeImageManifest), status)
	}
}
