package pulled

import (
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
)

// ListedBy returns the blobs that the document d lists, if it is stored. It does not mark d as used.
func (g *Index) ListedBy(d image.Descriptor) []image.Descriptor {
	if !IsDocument(d) {
		return nil
	}
	b, err := g.deps.Content.ReadBlob(d.Digest, image.MaxManifest)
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

// Digests returns the digest of each descriptor.
func Digests(all []image.Descriptor) (digests []digest.Digest) {
	for _, d := range all {
		digests = append(digests, d.Digest)
	}
	return digests
}
