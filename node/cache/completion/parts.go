package completion

import (
	"context"
	"iter"
	"math"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/cache/listing"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store/contentstore"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
)

// A Puller stores and downloads the blobs of other registries. mirror.Puller implements it.
type Puller interface {
	HasLayer(blob image.Descriptor) bool
	HasBytes(blob image.Descriptor) bool
	MayRead(ctx context.Context, who access.Requester, ref upstream.Ref, d digest.Digest) bool
	Obtain(ctx context.Context, who access.Requester, name string, blob image.Descriptor, onProgress func(int64)) error
	ProveInBackground(key string, prove func(context.Context) error)
}

// Parts finds the blobs that cached images lack.
type Parts struct {
	pulled *pulled.Index
	layers *contentstore.Overlay
	puller Puller
}

// NewParts returns a Parts.
func NewParts(index *pulled.Index, layers *contentstore.Overlay, puller Puller) *Parts {
	return &Parts{pulled: index, layers: layers, puller: puller}
}

// storedPlatforms returns the stored manifests among documents, without attestations.
func (p *Parts) storedPlatforms(documents []image.Descriptor) (all []storedPlatform) {
	for _, d := range documents {
		if b := listing.BlobOf(d); !b.IsManifest || b.IsAttestation {
			continue
		}
		if listed := pulled.Digests(p.pulled.ListedBy(d)); len(listed) > 0 {
			all = append(all, storedPlatform{d, listed[len(listed)-1], listed[:len(listed)-1]})
		}
	}
	return all
}

// MissingOf returns the blobs that an approved client of ref's repository could not get without the registry.
func (p *Parts) MissingOf(ref upstream.Ref, all []image.Descriptor) (missing []image.Descriptor) {
	who, seen := access.As(access.Local).WithApproval(), map[digest.Digest]bool{}
	for _, b := range all {
		size, err := p.layers.Stat(b.Digest)
		isHere := err == nil && size == b.Size && p.puller.MayRead(context.Background(), who, ref, b.Digest)
		if !isHere && !image.IsForeign(b.MediaType) && !seen[b.Digest] {
			seen[b.Digest], missing = true, append(missing, b)
		}
	}
	return missing
}

// missingOfPlatform is MissingOf for a manifest and its blobs.
func (p *Parts) missingOfPlatform(ref upstream.Ref, manifest image.Descriptor) []image.Descriptor {
	return p.MissingOf(ref, append([]image.Descriptor{manifest}, p.pulled.ListedBy(manifest)...))
}

// SpaceFor returns how many bytes must be written to store all.
func (p *Parts) SpaceFor(all []image.Descriptor) (n int64) {
	for _, b := range all {
		if !p.puller.HasBytes(b) {
			n += min(b.Size, math.MaxInt64/2-n)
		}
	}
	return n
}

// MetadataOf yields each manifest that the index root lists, followed by its config if the manifest is stored by then.
func (p *Parts) MetadataOf(root image.Descriptor) iter.Seq[image.Descriptor] {
	return func(yield func(image.Descriptor) bool) {
		if !image.IsIndex(root.MediaType) {
			return
		}
		manifests := p.pulled.ListedBy(root)
		for _, m := range manifests[:min(len(manifests), MaxMetadata/2)] {
			if !image.IsManifest(m.MediaType) || m.Size > image.MaxManifest {
				continue
			}
			if !yield(m) {
				return
			}
			listed := p.pulled.ListedBy(m)
			if n := len(listed); n > 0 && listed[n-1].Size <= image.MaxManifest && !yield(listed[n-1]) {
				return
			}
		}
	}
}
