package engine

import (
	"context"
	"fmt"
	"slices"

	"github.com/moby/moby/client"
	"github.com/moby/moby/client/pkg/versions"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/transport"
)

// attestedAnnotation holds the digest of the manifest that a BuildKit attestation describes.
const attestedAnnotation = "vnd.docker.reference.digest"

// hasContainerdStore reports whether the Engine is known to use the containerd image store, which came with Docker 24.
func (e *Engine) hasContainerdStore(ctx context.Context) bool {
	if versions.LessThan(e.api.ClientVersion(), "1.43") {
		return false
	}
	got, err := e.api.Info(ctx, client.InfoOptions{})
	return err == nil && usesContainerdStore(got.Info)
}

// A loadSelection is the platform of an image that is being loaded.
type loadSelection struct {
	src      transport.Source
	root     image.Descriptor
	platform ocispec.Platform
	manifest image.Descriptor // the manifest of the platform to load; equals root unless root is an index
}

// blobsToLoad lists the blobs that docker pull would store, so that a loaded image gets the same ID as a pulled one.
// parent is the multi-platform index that lists the image, or nil.
func (e *Engine) blobsToLoad(
	ctx context.Context, s loadSelection, parent *image.Descriptor, isContainerd bool,
) (*image.Image, error) {
	// From Docker 26 on, the containerd image store can load an index without all its platforms.
	loadsIndexes := isContainerd && versions.GreaterThanOrEqualTo(e.api.ClientVersion(), "1.45")
	img, err := image.Walk(ctx, s.manifest, transport.Documents(s.src))
	switch {
	case err != nil:
		return nil, err
	case image.IsIndex(s.root.MediaType) && loadsIndexes:
		img.Root = s.root
		return img, s.addIndex(ctx, img, s.root, 1)
	case parent != nil && s.isChosenBy(ctx, *parent) && loadsIndexes:
		img.Root = *parent
		img.Blobs = append(img.Blobs, image.Blob{Descriptor: *parent, Role: image.RoleIndex})
	}
	return img, nil
}

// isChosenBy reports whether Docker would pick s.manifest from index for s.platform. It returns false if index is not
// stored locally or has a nested index.
func (s loadSelection) isChosenBy(ctx context.Context, index image.Descriptor) bool {
	children, err := s.children(ctx, index)
	if err != nil || slices.ContainsFunc(children, func(d image.Descriptor) bool { return image.IsIndex(d.MediaType) }) {
		return false
	}
	d, err := image.Select(ctx, index, s.platform, transport.Documents(s.src))
	return err == nil && d.Digest == s.manifest.Digest
}

// addIndex appends index, the indexes nested in it, and the attestations of s.manifest to img.Blobs. depth is the
// nesting level of index, which may not exceed image.MaxDepth.
func (s loadSelection) addIndex(ctx context.Context, img *image.Image, index image.Descriptor, depth int) error {
	if depth > image.MaxDepth {
		return fmt.Errorf("%w: indexes nested deeper than %d", image.ErrTooLarge, image.MaxDepth)
	}
	children, err := s.children(ctx, index)
	if err != nil {
		return err
	}
	img.Blobs = append(img.Blobs, image.Blob{Descriptor: index, Role: image.RoleIndex})
	for _, child := range children {
		switch {
		case slices.ContainsFunc(img.Blobs, func(b image.Blob) bool { return b.Digest == child.Digest }):
		case image.IsIndex(child.MediaType):
			if err := s.addIndex(ctx, img, child, depth+1); err != nil {
				return err
			}
		case s.isAttestedBy(child):
			img.Blobs = append(img.Blobs, s.availableBlobs(ctx, child)...)
		}
	}
	return nil
}

// isAttestedBy reports whether d is an attestation of s.manifest. d must have the platform unknown/unknown, which
// Docker never runs.
func (s loadSelection) isAttestedBy(d image.Descriptor) bool {
	return d.Annotations[attestedAnnotation] == s.manifest.Digest.String() &&
		d.Platform != nil && d.Platform.OS == "unknown" && d.Platform.Architecture == "unknown"
}

// availableBlobs returns the blobs of a manifest if all are stored or still downloading, and otherwise none.
func (s loadSelection) availableBlobs(ctx context.Context, manifest image.Descriptor) []image.Blob {
	img, err := image.Walk(ctx, manifest, transport.Documents(s.src))
	if err != nil {
		return nil
	}
	_, downloading := s.src.(transport.Arriving)
	for _, b := range img.Blobs {
		if _, err := s.src.Stat(b.Digest); err != nil && !downloading {
			return nil
		}
	}
	return img.Blobs
}

func (s loadSelection) children(ctx context.Context, index image.Descriptor) ([]image.Descriptor, error) {
	b, err := transport.Documents(s.src)(ctx, index)
	if err != nil {
		return nil, err
	}
	doc, err := image.Parse(index.MediaType, b)
	if err != nil {
		return nil, err
	}
	return doc.Manifests, nil
}
