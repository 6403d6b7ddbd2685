package mirror

import (
	"errors"
	"strings"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/network/peers"
	"github.com/dockchains/dockchain/node/kv"
)

// A pulledImage is the record of an image that was pulled under a name.
type pulledImage struct {
	name string
	TagRecord
}

func (a pulledImage) key() string { return ImageKey + a.name + "@" + a.Root.Digest.String() }

// pulledImages returns the records of all images that were pulled from other registries.
func (p *Puller) pulledImages() (all []pulledImage, err error) {
	err = p.deps.Store.Upstream().View(func(tx kv.Txn) error {
		for key, b := range tx.Each(ImageKey, "") {
			if a, err := DecodeTagRecord(b); err == nil {
				name, _, _ := strings.Cut(key, "@")
				all = append(all, pulledImage{name, a})
			}
		}
		return tx.Err()
	})
	return all, err
}

// listedBy returns the blobs that the document d lists, if it is stored. It does not mark d as used.
func (p *Puller) listedBy(d image.Descriptor) []image.Descriptor {
	if !isDocument(d) {
		return nil
	}
	b, err := p.deps.Seeder.ReadBlob(d.Digest, image.MaxManifest)
	if err != nil {
		return nil
	}
	doc, err := image.Parse(d.MediaType, b)
	switch {
	case err != nil:
		return nil
	case doc.Config == nil:
		return doc.Manifests
	}
	return append(doc.Layers, *doc.Config)
}

// rewrite saves the given records, except those that were deleted meanwhile.
func (p *Puller) rewrite(all ...pulledImage) error {
	return p.deps.Store.Upstream().Update(func(tx kv.Txn) error {
		for _, a := range all {
			if _, err := tx.Get(a.key()); errors.Is(err, kv.ErrNotFound) {
				continue
			}
			if err := tx.Set(a.key(), peers.Encode(a.TagRecord)); err != nil {
				return err
			}
		}
		return nil
	})
}
