package registry

import (
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
)

// checkLimits refuses an image that is too deep or too large to publish. It reads only the repository's own manifests,
// so the answer reveals nothing about other content.
func (r *Registry) checkLimits(p push) error {
	root := seed.Part{MediaType: p.document.MediaType, Digest: p.digest, Size: p.size}
	return seed.CheckLimits(root, func(d seed.Part) *seed.Outline {
		if d == root {
			return seed.OutlineOf(p.document)
		}
		if !r.isInRepository(p, d.Digest) {
			return nil
		}
		b, err := readDocument(manifestInfo{manifestRecord: manifestRecord{Size: d.Size}, digest: d.Digest}, r.opener(d.Digest))
		if err != nil {
			return nil
		}
		doc, err := image.Parse("", b)
		if err != nil {
			return nil
		}
		return seed.OutlineOf(doc)
	})
}

// isInRepository reports whether p's repository has d as a manifest or a blob, or is about to adopt it.
func (r *Registry) isInRepository(p push, d digest.Digest) bool {
	if _, ok, _, _ := r.repositories.manifest(p.name, reference{digest: d}); ok {
		return true
	}
	_, linked, _, _ := r.repositories.linked(p.name, d)
	_, adopted := p.adopted[d]
	return linked || adopted
}
