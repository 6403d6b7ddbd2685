package mirror

import (
	"context"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream"
)

// Besides tags (see [Tags]), the bucket store.Upstream holds these records:
//
//	image/quay.io/org/app@sha256:…           -> {"root":DESCRIPTOR,"checked":TIME}: pulled under this name
//	pull/00000000000000000042                -> PullRecord
const (
	ImageKey = "image/"

	// maxImagesPerName limits the pulled images that are recorded for each repository. The oldest records are deleted
	// first.
	maxImagesPerName = 64
)

// CachedTag returns the last known result of resolving ref's tag.
func (p *Puller) CachedTag(ref upstream.Ref) (TagRecord, bool) {
	return p.tags.Cached(ref)
}

// Document returns the descriptor of a manifest or index, downloading it unless it is already stored.
func (p *Puller) Document(ctx context.Context, ref upstream.Ref) (image.Descriptor, error) {
	if ref.Digest != "" && p.isProven(ctx, ref) {
		if b, err := p.deps.Seeder.ReadBlob(ref.Digest, image.MaxManifest); err == nil {
			if doc, err := image.Parse("", b); err == nil {
				return image.Descriptor{MediaType: doc.MediaType, Digest: ref.Digest, Size: int64(len(b))}, nil
			}
		}
	}
	return p.fetchDocument(ctx, ref)
}
