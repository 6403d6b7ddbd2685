package mirror

import (
	"context"

	"github.com/dockchains/dockchain/node/image"

	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/upstream"
)

// What is kept of third-party registries, in the bucket store.Upstream, beside what tags
// mean ([Tags]):
//
//	image/quay.io/org/app@sha256:…           -> {"root":DESCRIPTOR,"checked":TIME}: pulled under this name
//	pull/00000000000000000042                -> PullRecord
const (
	ImageKey = "image/"

	// maxImagesPerName bounds the images remembered for each name, the oldest go first.
	maxImagesPerName = 64
)

// CachedTag is what the registry said last of a tag.
func (p *Puller) CachedTag(ref upstream.Ref) (TagRecord, bool) {
	return p.Room.Tags.Cached(ref)
}

// Document brings a manifest or an index here, unless it is.
func (p *Puller) Document(ctx context.Context, ref upstream.Ref) (image.Descriptor, error) {
	if ref.Digest != "" {
		if b, err := p.Seeder.ReadBlob(ref.Digest, image.MaxManifest); err == nil {
			if doc, err := image.Parse("", b); err == nil {
				return image.Descriptor{MediaType: doc.MediaType, Digest: ref.Digest, Size: int64(len(b))}, nil
			}
		}
	}
	return p.fetchDocument(ctx, ref)
}

// recordImage notes that an image was pulled under a name.
func (p *Puller) recordImage(name string, root image.Descriptor) error {
	root = image.Descriptor{MediaType: root.MediaType, Digest: root.Digest, Size: root.Size}
	return p.Store.Upstream().Update(func(tx kv.Txn) error {
		prefix, key := ImageKey+name+"@", root.Digest.String()
		if old, err := tx.Get(prefix + key); err == nil {
			if _, err := DecodeTagRecord(old); err == nil {
				return nil
			}
		}
		return PutRecord(tx, prefix, key, TagRecord{Root: root, Checked: p.Now().UTC()}, maxImagesPerName)
	})
}

// imagesOf are the images that were pulled under a name.
func (p *Puller) imagesOf(name string) (roots []image.Descriptor) {
	err := p.Store.Upstream().View(func(tx kv.Txn) error {
		for _, b := range tx.Each(ImageKey+name+"@", "") {
			if a, err := DecodeTagRecord(b); err == nil {
				roots = append(roots, a.Root)
			}
		}
		return tx.Err()
	})
	if err != nil {
		p.log.Warn("cannot save the images of a registry", "err", err)
	}
	return roots
}
