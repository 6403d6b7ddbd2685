package mirror

import (
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
)

// Granted describes a blob of an image that was pulled by a name, HOST/REPO.
func (p *Puller) Granted(name string, d digest.Digest) (image.Descriptor, bool) {
	return p.Grants.find(p, name, d)
}

// IndexesWith are the indexes that were pulled by a name, HOST/REPO, and have a manifest in
// them.
func (p *Puller) IndexesWith(name string, d digest.Digest) (all []digest.Digest) {
	for _, root := range p.pulledWith(name, func(doc *image.Document) bool { return containsDigest(doc.Manifests, d) }) {
		all = append(all, root.Digest)
	}
	return all
}

// ManifestsWith are the manifests that were pulled by a name, HOST/REPO, and have a config
// or layer.
func (p *Puller) ManifestsWith(name string, d digest.Digest) []image.Descriptor {
	return p.pulledWith(name, func(doc *image.Document) bool {
		return doc.Config != nil && doc.Config.Digest == d || containsDigest(doc.Layers, d)
	})
}

func containsDigest(all []image.Descriptor, d digest.Digest) bool {
	return slices.ContainsFunc(all, func(one image.Descriptor) bool { return one.Digest == d })
}

// pulledWith are the images that were pulled by a name, and of whose documents something
// holds.
func (p *Puller) pulledWith(name string, holds func(*image.Document) bool) (all []image.Descriptor) {
	for _, root := range p.imagesOf(name) {
		if !p.HasBlob(root) {
			continue
		}
		b, err := p.Seeder.ReadBlob(root.Digest, image.MaxManifest)
		if err != nil {
			continue
		}
		if doc, err := image.Parse(root.MediaType, b); err == nil && holds(doc) {
			all = append(all, root)
		}
	}
	return all
}
