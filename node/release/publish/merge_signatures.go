package publish

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store/blobs"
)

// mergeTags returns the union of two lists of tagged manifests. If a tag is in both lists, it merges the layers of the
// two manifests, because cosign stores an image's signatures as the layers of a single manifest.
func (p *Publisher) mergeTags(ctx context.Context, lease *blobs.Lease, have, more []Tagged) ([]Tagged, error) {
	for _, t := range more {
		i := slices.IndexFunc(have, func(h Tagged) bool { return h.Tag == t.Tag })
		if i < 0 {
			have = append(have, t)
			continue
		}
		joined, err := p.mergeManifests(ctx, lease, have[i].Root, t.Root, nil)
		if err != nil {
			return have, fmt.Errorf("merging the signatures tagged %s: %w", t.Tag, err)
		}
		if t.MarkPublished != nil { // it was pushed to the target repository
			have[i] = t
		}
		have[i].Root = joined
	}
	return have, nil
}

// mergeManifests merges two cosign manifests, whose layers are signatures. The result has the layers of both a and b.
// ancestor has the layers of the manifest from which both derive, if there is one. A layer of it that either side has
// removed stays removed. If one manifest cannot be parsed, mergeManifests returns the other.
func (p *Publisher) mergeManifests(
	ctx context.Context, lease *blobs.Lease, a, b image.Descriptor, ancestor []image.Descriptor,
) (image.Descriptor, error) {
	if a.Digest == b.Digest {
		return a, nil
	}
	first, ferr := p.readSignatureManifest(a)
	second, serr := p.readSignatureManifest(b)
	switch {
	case serr != nil:
		return a, nil //nolint:nilerr // b is not a signature manifest
	case ferr != nil:
		return b, nil //nolint:nilerr // a is not a signature manifest
	}
	layers := []image.Descriptor{}
	var diffIDs []digest.Digest
	for _, m := range []signatureManifest{first, second} {
		for i, l := range m.Layers {
			isRemoved := hasLayer(ancestor, l) && (!hasLayer(first.Layers, l) || !hasLayer(second.Layers, l))
			if !isRemoved && !hasLayer(layers, l) {
				layers, diffIDs = append(layers, l), append(diffIDs, m.config.RootFS.DiffIDs[i])
			}
		}
	}
	switch {
	case sameLayers(layers, first.Layers):
		return a, nil
	case sameLayers(layers, second.Layers):
		return b, nil
	}
	first.Layers, first.config.RootFS.DiffIDs = layers, diffIDs
	config, err := p.putJSON(ctx, lease, first.Config.MediaType, first.config)
	if err != nil {
		return a, err
	}
	first.Config = config
	return p.putJSON(ctx, lease, a.MediaType, first.Manifest)
}

// signatureManifest is a cosign manifest, whose layers are signatures, with its config.
type signatureManifest struct {
	ocispec.Manifest
	config ocispec.Image
}

func (p *Publisher) readSignatureManifest(d image.Descriptor) (m signatureManifest, err error) {
	b, err := p.deps.Content.ReadBlob(d.Digest, image.MaxManifest)
	if err != nil {
		return m, err
	}
	if _, err := image.Parse(d.MediaType, b); err != nil {
		return m, err
	}
	if err := json.Unmarshal(b, &m.Manifest); err != nil {
		return m, err
	}
	if b, err = p.deps.Content.ReadBlob(m.Config.Digest, image.MaxManifest); err != nil {
		return m, err
	}
	if err := json.Unmarshal(b, &m.config); err != nil {
		return m, err
	}
	if len(m.config.RootFS.DiffIDs) != len(m.Layers) { // some tools omit the diff IDs
		m.config.RootFS.DiffIDs = nil
		for _, l := range m.Layers {
			m.config.RootFS.DiffIDs = append(m.config.RootFS.DiffIDs, l.Digest)
		}
	}
	return m, nil
}

// hasLayer reports whether one of layers holds the same cosign signature as l.
func hasLayer(layers []image.Descriptor, l image.Descriptor) bool {
	const signature = "dev.cosignproject.cosign/signature"
	return slices.ContainsFunc(layers, func(other image.Descriptor) bool {
		return other.Digest == l.Digest && other.Annotations[signature] == l.Annotations[signature]
	})
}

// sameLayers reports whether a and b have the same signature layers, in any order. a must have no duplicates.
func sameLayers(a, b []image.Descriptor) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(l image.Descriptor) bool { return !hasLayer(b, l) })
}

func (p *Publisher) putJSON(
	ctx context.Context, lease *blobs.Lease, mediaType string, v any,
) (image.Descriptor, error) {
	b, err := json.Marshal(v)
	if err != nil {
		return image.Descriptor{}, err
	}
	lease.Add(digest.FromBytes(b))
	d, err := p.deps.Content.PutBytes(ctx, b)
	return image.Descriptor{MediaType: mediaType, Digest: d, Size: int64(len(b))}, err
}
