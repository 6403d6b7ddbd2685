package registry

import (
	"testing"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

const cacheConfig = "application/vnd.buildkit.cacheconfig.v0"

// buildCache is what docker build --cache-to type=registry,mode=max pushes, as a manifest or, with
// image-manifest=false, as an index.
func buildCache(t *testing.T, asIndex bool) testImage {
	t.Helper()
	img := makeImage(t, "a stage with a token")
	layer := image.Descriptor{MediaType: ocispec.MediaTypeImageLayerGzip, Digest: digest.Digest(anyBlob(img)), Size: int64(len(img.blobs[digest.Digest(anyBlob(img))]))}
	config := layer
	config.MediaType = cacheConfig
	if asIndex {
		img.mediaType = ocispec.MediaTypeImageIndex
		m := ocispec.Index{MediaType: img.mediaType, Manifests: []image.Descriptor{layer, config}}
		m.SchemaVersion = 2
		img.encode(t, m)
		return img
	}
	m := ocispec.Manifest{MediaType: img.mediaType, Config: config, Layers: []image.Descriptor{layer}}
	m.SchemaVersion = 2
	img.encode(t, m)
	return img
}

// Build caches contain source code, so publish-on-push skips them.
func TestBuildCacheIsNotPublished(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	on := true
	if _, err := f.registry.SetRepo(t.Context(), "me/app", api.RepositorySettings{PublishOnPush: &on}); err != nil {
		t.Fatal(err)
	}
	f.push("me/app", "moved", makeImage(t, "layer"))
	f.push("me/app", "moved", buildCache(t, false))
	f.push("me/app", "cache", buildCache(t, false))
	f.push("me/app", "old-cache", buildCache(t, true))
	f.push("me/app", "1", makeImage(t, "layer"))
	f.publishOnce()
	if got := f.exchange.published; len(got) != 1 || got[0].As != "me/app:1" {
		t.Errorf("published: %+v", got)
	}
}
