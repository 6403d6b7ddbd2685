package retention

import (
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// WalkBlobs calls visit with the digest and size of root and of each blob that it refers to, stored or not. A missing
// or invalid manifest refers to nothing. An unreadable one is an error, because its blobs must not be collected.
func (pn *Pinner) WalkBlobs(root digest.Digest, visit func(d digest.Digest, size int64)) error {
	seen := map[digest.Digest]bool{}
	var walk func(d digest.Digest, size int64, depth int) error
	walk = func(d digest.Digest, size int64, depth int) error {
		if seen[d] || depth > image.MaxDepth {
			return nil
		}
		seen[d] = true
		have, err := pn.deps.Blobs.Stat(d)
		if errdefs.IsNotFound(err) {
			visit(d, size)
			return nil
		}
		if err != nil {
			return err
		}
		visit(d, have)
		if have > image.MaxManifest {
			return nil
		}
		b, err := pn.deps.Seeder.ReadBlob(d, image.MaxManifest)
		if err != nil {
			return err
		}
		doc, err := image.Parse("", b)
		if err != nil {
			return nil //nolint:nilerr // a layer or a config
		}
		for _, m := range doc.Manifests {
			if err := walk(m.Digest, m.Size, depth+1); err != nil {
				return err
			}
		}
		leaf := func(l image.Descriptor) {
			if !seen[l.Digest] && !image.IsForeign(l.MediaType) {
				seen[l.Digest] = true
				visit(l.Digest, l.Size)
			}
		}
		if doc.Config != nil {
			leaf(*doc.Config)
		}
		for _, l := range doc.Layers {
			leaf(l)
		}
		return nil
	}
	return walk(root, 0, 0)
}
