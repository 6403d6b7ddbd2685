package mirror

import (
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/release/images"
)

// IndexesWith returns the indexes that were pulled as name (HOST/REPO) and list manifest d.
func (g *Grants) IndexesWith(name string, d digest.Digest) (all []digest.Digest) {
	for _, root := range g.pulledWith(name, d, image.IsIndex) {
		all = append(all, root.Digest)
	}
	return all
}

// ManifestsWith returns the manifests that were pulled as name (HOST/REPO) and have d as their config or a layer.
func (g *Grants) ManifestsWith(name string, d digest.Digest) []image.Descriptor {
	return g.pulledWith(name, d, image.IsManifest)
}

// imagesWith returns those of [Grants.imagesOf] that contain blob d, at any depth.
func (g *Grants) imagesWith(name string, d digest.Digest) []image.Descriptor {
	r := g.lock(name)
	defer g.unlock(name, r)
	isBlob := func(p images.Part) bool { return p.Digest == d }
	known := map[images.Part]bool{} // nested indexes may list a document many times
	var contains func(images.Part) bool
	contains = func(p images.Part) bool {
		found, ok := known[p]
		if o := r.parsed[p].outline; !ok && o != nil {
			found = slices.ContainsFunc(o.Blobs, isBlob) || slices.ContainsFunc(o.Documents, contains)
			known[p] = found
		}
		return found || isBlob(p)
	}
	lacks := func(root image.Descriptor) bool { return !contains(images.PartOf(root)) }
	return slices.DeleteFunc(slices.Clone(r.roots), lacks)
}

func containsBlob(doc *image.Document, d digest.Digest) bool {
	return doc.Config != nil && doc.Config.Digest == d || containsDigest(doc.Layers, d)
}

func containsDigest(all []image.Descriptor, d digest.Digest) bool {
	return slices.ContainsFunc(all, func(one image.Descriptor) bool { return one.Digest == d })
}

// pulledWith returns the documents of one kind that were pulled from repository name and list d: the maxRecent
// that were pulled last, newest first.
func (g *Grants) pulledWith(name string, d digest.Digest, isKind func(mediaType string) bool) (all []image.Descriptor) {
	r := g.lock(name)
	defer g.unlock(name, r)
	for _, parent := range slices.Backward(r.parents[d]) {
		if isKind(parent.MediaType) {
			all = append(all, parent.Descriptor())
		}
		if len(all) == maxRecent {
			break
		}
	}
	return all
}

// storedDocument returns a manifest or an index, if it is stored and valid.
func (g *Grants) storedDocument(d image.Descriptor) (*image.Document, bool) {
	b, err := g.readDocument(d)
	if b == nil || err != nil {
		return nil, false
	}
	doc, err := image.Parse(d.MediaType, b)
	return doc, err == nil
}

// readDocument returns the bytes of a manifest or index, or nil if it is missing or damaged.
func (g *Grants) readDocument(d image.Descriptor) ([]byte, error) {
	isHere := func() bool { // indexing is not a use
		size, err := g.deps.Blobs.Stat(d.Digest)
		return err == nil && size == d.Size
	}
	if d.Size > image.MaxManifest || !g.deps.Seeder.InOverflow(d.Digest) && !isHere() {
		return nil, nil
	}
	b, err := g.deps.Seeder.ReadBlob(d.Digest, image.MaxManifest)
	if int64(len(b)) != d.Size && !isHere() {
		return nil, nil // quarantined or dropped; opening it downloads it again
	}
	return b, err
}
