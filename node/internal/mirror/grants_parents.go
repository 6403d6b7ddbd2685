package mirror

import (
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
)

// IndexesWith returns the indexes that were pulled as name (HOST/REPO) and list manifest d.
func (g *Grants) IndexesWith(name string, d digest.Digest) (all []digest.Digest) {
	for _, root := range g.pulledWith(name, func(doc *image.Document) bool { return containsDigest(doc.Manifests, d) }) {
		all = append(all, root.Digest)
	}
	return all
}

// ManifestsWith returns the manifests that were pulled as name (HOST/REPO) and have d as their config or a layer.
func (g *Grants) ManifestsWith(name string, d digest.Digest) []image.Descriptor {
	return g.pulledWith(name, func(doc *image.Document) bool { return containsBlob(doc, d) })
}

func containsBlob(doc *image.Document, d digest.Digest) bool {
	return doc.Config != nil && doc.Config.Digest == d || containsDigest(doc.Layers, d)
}

func containsDigest(all []image.Descriptor, d digest.Digest) bool {
	return slices.ContainsFunc(all, func(one image.Descriptor) bool { return one.Digest == d })
}

// pulledWith returns the images pulled from repository name for whose top manifest or index holds returns true.
func (g *Grants) pulledWith(name string, holds func(*image.Document) bool) (all []image.Descriptor) {
	for _, root := range g.imagesOf(name) {
		if doc, ok := g.storedDocument(root); ok && holds(doc) {
			all = append(all, root)
		}
	}
	return all
}

// storedDocument returns a manifest or an index, if it is stored and valid.
func (g *Grants) storedDocument(d image.Descriptor) (*image.Document, bool) {
	if !hasBlob(g.deps.Blobs, d) {
		return nil, false
	}
	b, err := g.deps.Seeder.ReadBlob(d.Digest, image.MaxManifest)
	if err != nil {
		return nil, false
	}
	doc, err := image.Parse(d.MediaType, b)
	return doc, err == nil
}
