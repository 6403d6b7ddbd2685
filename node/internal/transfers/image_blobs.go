package transfers

import (
	"io"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
)

// maxScannedDocuments limits the manifests that imageHasBlob reads, because it runs with the PullList locked.
const maxScannedDocuments = 32

// imageHasBlob reports whether the local manifests of image root refer to the blob part. It returns true if root
// itself is not stored.
func (t *Transfers) imageHasBlob(root, part digest.Digest) bool {
	if root == part {
		return true
	}
	below := []digest.Digest{root}
	for i := 0; i < len(below) && i < maxScannedDocuments; i++ {
		doc, err := t.document(below[i])
		if err != nil {
			if i == 0 {
				return true
			}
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
