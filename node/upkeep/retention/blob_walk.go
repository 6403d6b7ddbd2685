package retention

import (
	"io"
	"os"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// WalkBlobs calls visit with the digest and size of manifest or index root, and of each blob that it references,
// stored or not. It does not descend into a missing or invalid manifest. A read error fails the walk, so that the
// manifest's blobs are not garbage collected. For a manifest that was quarantined as damaged, it visits the stored
// blobs whose digests are still legible in the file.
func (pn *Pinner) WalkBlobs(root digest.Digest, visit func(d digest.Digest, size int64)) error {
	seen := map[digest.Digest]bool{}
	var walk func(d digest.Digest, size int64, depth int) error
	walk = func(d digest.Digest, size int64, depth int) error {
		if seen[d] || depth > image.MaxDepth {
			return nil
		}
		seen[d] = true
		have, err := pn.deps.Blobs.Stat(d)
		if api.IsNotFound(err) {
			visit(d, size)
			for _, ref := range pn.salvageReferences(d) {
				if err := walk(ref, 0, depth+1); err != nil {
					return err
				}
			}
			return nil
		}
		if err != nil {
			return err
		}
		visit(d, have)
		if have > image.MaxManifest {
			return nil
		}
		b, err := pn.deps.Content.ReadBlob(d, image.MaxManifest)
		if err != nil {
			return err
		}
		refs := pn.referencesIn(d, b)
		for _, m := range refs.manifests {
			if err := walk(m.digest, m.size, depth+1); err != nil {
				return err
			}
		}
		for _, l := range refs.leaves {
			if !seen[l.digest] {
				seen[l.digest] = true
				visit(l.digest, l.size)
			}
		}
		return nil
	}
	return walk(root, 0, 0)
}

// references are the blobs that a manifest or index lists, without non-distributable layers.
type references struct{ manifests, leaves []reference }

type reference struct {
	digest digest.Digest
	size   int64
}

// Limits of Pinner.references, which keep it below about 10 MB.
const maxRememberedManifests, maxRememberedReferences = 2048, 40

// referencesIn returns the references in b, which is the verified content of blob d. A blob that does not parse is a
// layer or a config, and has none. Parsing is most of a walk's cost, so the result is remembered.
func (pn *Pinner) referencesIn(d digest.Digest, b []byte) references {
	refs, ok := pn.references.Get(d)
	if ok {
		return refs
	}
	doc, err := image.Parse("", b)
	if err != nil {
		return refs
	}
	for _, m := range doc.Manifests {
		refs.manifests = append(refs.manifests, reference{m.Digest, m.Size})
	}
	leaves := doc.Layers
	if doc.Config != nil {
		leaves = append([]image.Descriptor{*doc.Config}, leaves...)
	}
	for _, l := range leaves {
		if !image.IsForeign(l.MediaType) {
			refs.leaves = append(refs.leaves, reference{l.Digest, l.Size})
		}
	}
	if len(refs.manifests)+len(refs.leaves) <= maxRememberedReferences {
		pn.references.Set(d, refs)
	}
	return refs
}

var digestPattern = lazyregexp.New(`sha256:[0-9a-f]{64}|sha512:[0-9a-f]{128}`)

// salvageReferences scans the quarantined, damaged copy of manifest d for digests, and returns those of stored blobs.
// They must be kept, because no other node may have them.
func (pn *Pinner) salvageReferences(d digest.Digest) (stored []digest.Digest) {
	f, err := os.Open(pn.deps.Blobs.Partial(d))
	if err != nil {
		return nil
	}
	defer f.Close()
	b, _ := io.ReadAll(io.LimitReader(f, image.MaxManifest)) // whatever is still readable
	for _, match := range digestPattern().FindAll(b, -1) {
		if _, err := pn.deps.Blobs.Stat(digest.Digest(match)); err == nil {
			stored = append(stored, digest.Digest(match))
		}
	}
	if len(stored) > 0 {
		now := time.Now()
		// Touch the quarantined file, so that it is not deleted as an abandoned download while blobs depend on it.
		_ = os.Chtimes(f.Name(), now, now)
	}
	return stored
}
