package stick

import (
	"context"
	"runtime"
	"slices"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/image"
)

const ownPlatform = "linux/" + runtime.GOARCH

// platformsOf returns the manifests of img whose blobs it all lists, without attestations, and their platforms. An
// artifact has no platform.
func (s *Service) platformsOf(ctx context.Context, img Image) (manifests []image.Descriptor, platforms []ocispec.Platform) {
	entries := []image.Descriptor{img.Root}
	if image.IsIndex(img.Root.MediaType) {
		entries = s.deps.Pulled.ListedBy(img.Root)
	}
	isListed := map[digest.Digest]bool{}
	for _, b := range img.Blobs {
		isListed[b.Digest] = true
	}
	for _, m := range entries {
		if !isListed[m.Digest] || image.IsAttestation(m) {
			continue
		}
		walked, err := image.Walk(ctx, m, s.deps.Content.ReadDocument)
		if err != nil || slices.ContainsFunc(walked.Blobs, func(b image.Blob) bool { return !isListed[b.Digest] }) {
			continue
		}
		manifests = append(manifests, m)
		if m.Platform != nil && m.Platform.Architecture != "" {
			platforms = append(platforms, *m.Platform)
		} else {
			platforms = append(platforms, walked.Platforms...)
		}
	}
	return manifests, platforms
}

func platformNames(all []ocispec.Platform) (names []string) {
	for _, p := range all {
		names = append(names, image.FormatPlatform(p))
	}
	return names
}

// runsHere reports whether this machine can use an image that has these platforms.
func runsHere(platforms []ocispec.Platform) bool {
	own := ocispec.Platform{OS: "linux", Architecture: runtime.GOARCH}
	return platforms == nil || slices.ContainsFunc(platforms, func(p ocispec.Platform) bool { return image.RunsOn(p, own) })
}
