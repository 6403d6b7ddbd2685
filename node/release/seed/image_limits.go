package seed

import (
	"fmt"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/image"
)

// A Part is a descriptor without its optional fields. It can be a map key.
type Part struct {
	MediaType string
	Digest    digest.Digest
	Size      int64
}

// PartOf returns d without its optional fields.
func PartOf(d image.Descriptor) Part { return Part{d.MediaType, d.Digest, d.Size} }

// Descriptor converts p to a descriptor.
func (p Part) Descriptor() image.Descriptor {
	return image.Descriptor{MediaType: p.MediaType, Digest: p.Digest, Size: p.Size}
}

// An Outline holds the distinct parts that a manifest or index lists, except non-distributable layers.
type Outline struct {
	Documents []Part // an index's manifests and indexes
	Blobs     []Part // the config and the layers

	configSize int64 // 0 for an artifact, whose config may have any size
}

// OutlineOf returns the parts that doc lists.
func OutlineOf(doc *image.Document) *Outline {
	o, seen := &Outline{}, map[Part]bool{}
	if c := doc.Config; c != nil {
		o.Blobs = append(o.Blobs, PartOf(*c))
		mediaType, _, _ := strings.Cut(strings.ToLower(c.MediaType), ";")
		switch strings.TrimSpace(mediaType) {
		case ocispec.MediaTypeImageConfig, image.MediaTypeDockerConfig:
			o.configSize = c.Size
		}
	}
	for _, d := range slices.Concat(doc.Manifests, doc.Layers) {
		p := PartOf(d)
		switch {
		case seen[p] || image.IsForeign(d.MediaType):
		case doc.Kind == image.KindIndex && (image.IsIndex(d.MediaType) || image.IsManifest(d.MediaType)):
			o.Documents = append(o.Documents, p)
		default:
			o.Blobs = append(o.Blobs, p)
		}
		seen[p] = true
	}
	return o
}

// CheckLimits applies the limits of [image.Walk] to an image that may be incomplete. It calls outline once for each
// document. outline returns nil for a missing one. Errors wrap [image.ErrTooLarge].
func CheckLimits(root Part, outline func(Part) *Outline) error {
	c := limitCheck{outline: outline, visited: map[Part]bool{}, blobs: map[digest.Digest]bool{}}
	if err := c.visit(root, 1); err != nil {
		return fmt.Errorf("checking image %s: %w: %w", root.Digest, image.ErrTooLarge, err)
	}
	return nil
}

type limitCheck struct {
	outline             func(Part) *Outline
	visited             map[Part]bool
	blobs               map[digest.Digest]bool
	size, documentBytes int64
}

func (c *limitCheck) visit(p Part, depth int) error {
	if c.visited[p] {
		return nil
	}
	c.visited[p] = true
	if p.Size > image.MaxManifest {
		return fmt.Errorf("a manifest of more than %d bytes", image.MaxManifest)
	}
	if c.documentBytes += p.Size; c.documentBytes > image.MaxDocuments {
		return fmt.Errorf("more than %d bytes of documents", image.MaxDocuments)
	}
	o := c.outline(p)
	if o == nil && image.IsIndex(p.MediaType) {
		depth++ // its manifests need a level too
	}
	if depth > image.MaxDepth {
		return fmt.Errorf("indexes nested deeper than %d", image.MaxDepth)
	}
	if err := c.count(p); err != nil || o == nil {
		return err
	}
	if o.configSize > image.MaxManifest {
		return fmt.Errorf("a config of more than %d bytes", image.MaxManifest)
	}
	for _, child := range o.Documents {
		if err := c.visit(child, depth+1); err != nil {
			return err
		}
	}
	return c.count(o.Blobs...)
}

func (c *limitCheck) count(parts ...Part) error {
	for _, p := range parts {
		if c.blobs[p.Digest] {
			continue
		}
		if c.blobs[p.Digest] = true; len(c.blobs) > image.MaxBlobs {
			return fmt.Errorf("more than %d blobs", image.MaxBlobs)
		}
		if c.size += p.Size; c.size > image.MaxSize {
			return fmt.Errorf("more than %d bytes", int64(image.MaxSize))
		}
	}
	return nil
}
