package transfers

import (
	"io"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
)

// maxScannedDocuments bounds the documents that are read to find a part, as the list of pulls waits for that.
const maxScannedDocuments = 32

// imageHasBlob reports whether an image has a part, as far as its documents are here. Of one that is not here
// anything may be a part.
func (t *Transfers) imageHasBlob(root, part digest.Digest) bool {
	if root == part {
		return true
	}
	if _, err := t.document(root); err != nil {
		return true
	}
	below := []digest.Digest{root}
	for i := 0; i < len(below) && i < maxScannedDocuments; i++ {
		doc, err := t.document(below[i])
		if err != nil {
			continue
		}
		is := func(d image.Descriptor) bool { return d.Digest == part }
		if slices.ContainsFunc(doc.Manifests, is) || slices.ContainsFunc(doc.Layers, is) || doc.Config != nil && is(*doc.Config) {
			return true
		}
		for _, m := range doc.Manifests[:min(len(doc.Manifests), maxScannedDocuments)] {
			below = append(below, m.Digest)
		}
	}
	return false
}

func (t *Transfers) document(d digest.Digest) (*image.Document, error) {
	f, err := t.deps.Blobs.Open(d)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	b, err := io.ReadAll(io.LimitReader(f, image.MaxManifest))
	if err != nil {
		return nil, err
	}
	return image.Parse("", b)
}
