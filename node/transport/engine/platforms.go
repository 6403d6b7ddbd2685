package engine

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	imagetypes "github.com/moby/moby/api/types/image"
	"github.com/moby/moby/client"
	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// A variant is one platform of an image in the containerd image store.
type variant struct {
	manifest image.Descriptor // the platform's manifest; its Platform field is never nil
	complete bool             // whether Docker has all blobs of this platform, not just unpacked layers
}

// setPlatforms records which platforms of the image the Engine has, as blobs or unpacked.
func (img *Image) setPlatforms(manifests []imagetypes.ManifestSummary) {
	lacksSome := false
	for _, m := range manifests {
		local := m.Available
		if m.ImageData != nil && image.CheckDescriptor(m.Descriptor) == nil {
			m.Descriptor.Platform = &m.ImageData.Platform
			img.manifests = append(img.manifests, m.Descriptor)
			// Docker 28 reports no unpacked size if a blob is missing. Content beyond the manifest shows a pull.
			if local = local || m.Size.Content > m.Descriptor.Size; local {
				img.variants = append(img.variants, variant{manifest: m.Descriptor, complete: m.Available})
				img.Size = max(img.Size, m.Size.Content) // Docker counts only its own platform
			}
		}
		lacksSome = lacksSome || !local
	}
	img.sparse = lacksSome && len(img.variants) > 0
}

// lacksBlobs reports whether the Engine says that it has a platform of the image only in unpacked form.
func (img Image) lacksBlobs() bool {
	return slices.ContainsFunc(img.variants, func(v variant) bool { return !v.complete })
}

// variantFor returns the best match for p among the platforms of img that Docker has, or [image.ErrNoPlatform].
func (img Image) variantFor(ctx context.Context, p ocispec.Platform) (*variant, error) {
	var local []image.Descriptor
	for _, v := range img.variants {
		local = append(local, v.manifest)
	}
	best := img.variantOf(bestManifest(ctx, local, p))
	if best == nil {
		return nil, fmt.Errorf("%w: Docker has no %s, only %q",
			image.ErrNoPlatform, image.FormatPlatform(p), img.platformNames())
	}
	return best, nil
}

// variantOf returns the platform of img with the given manifest digest, or nil if Docker does not have it.
func (img Image) variantOf(manifest digest.Digest) *variant {
	for _, v := range img.variants {
		if v.manifest.Digest == manifest {
			return &v
		}
	}
	return nil
}

// bestManifest returns the digest of the manifest that suits p best, or "" if none does.
func bestManifest(ctx context.Context, manifests []image.Descriptor, p ocispec.Platform) digest.Digest {
	index := ocispec.Index{MediaType: ocispec.MediaTypeImageIndex, Manifests: manifests}
	index.SchemaVersion = 2
	b, _ := json.Marshal(index) // strings and integers always encode
	root := image.Descriptor{MediaType: index.MediaType, Digest: digest.FromBytes(b), Size: int64(len(b))}
	best, err := image.Select(ctx, root, p, image.Documents{root.Digest: b}.Get)
	if err != nil {
		return ""
	}
	return best.Digest
}

// onlyVariant returns the one platform of img that Docker has. Unless there is exactly one, it returns
// [api.ErrSomePlatforms].
func (img Image) onlyVariant() (*variant, error) {
	if len(img.variants) != 1 {
		return nil, fmt.Errorf("%w: %q", api.ErrSomePlatforms, img.platformNames())
	}
	return &img.variants[0], nil
}

func (img Image) platformNames() (names []string) {
	for _, v := range img.variants {
		names = append(names, image.FormatPlatform(*v.manifest.Platform))
	}
	return names
}

// isForeign reports whether the multi-platform image img was pulled only for platforms other than the Engine's own.
// Docker then exports only one platform at a time, and answers "not found" for the whole image.
func (e *Engine) isForeign(ctx context.Context, img Image) bool {
	if !img.sparse {
		return false
	}
	own, err := e.platform(ctx) // if the Engine is gone, the export reports it
	return err == nil && img.variantOf(bestManifest(ctx, img.manifests, own)) == nil
}

// needsPlatform reports whether the image can be imported or hashed only one platform at a time.
func (e *Engine) needsPlatform(ctx context.Context, img Image) bool {
	return (img.sparse && len(img.variants) > 1) || e.isForeign(ctx, img)
}

// platform returns the Engine's own platform.
func (e *Engine) platform(ctx context.Context) (ocispec.Platform, error) {
	v, err := e.api.ServerVersion(ctx, client.ServerVersionOptions{})
	if err != nil {
		return ocispec.Platform{}, fmt.Errorf("asking the Docker Engine for its platform: %w", err)
	}
	return ocispec.Platform{OS: v.Os, Architecture: v.Arch}, nil
}
