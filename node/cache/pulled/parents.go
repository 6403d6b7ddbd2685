package pulled

import (
	"runtime"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
)

// IndexesWith returns the indexes that were pulled as name (HOST/REPO) and list manifest d.
func (g *Index) IndexesWith(name string, d digest.Digest) (all []digest.Digest) {
	for _, root := range g.pulledWith(name, d, image.IsIndex) {
		all = append(all, root.Digest)
	}
	return all
}

// ManifestsWith returns the manifests that were pulled as name (HOST/REPO) and have d as their config or a layer.
func (g *Index) ManifestsWith(name string, d digest.Digest) []image.Descriptor {
	return g.pulledWith(name, d, image.IsManifest)
}

// ImagesWith returns those of [Index.imagesOf] that contain blob d, at any depth.
func (g *Index) ImagesWith(name string, d digest.Digest) []image.Descriptor {
	r := g.lock(name)
	defer g.unlock(name, r)
	isBlob := func(p seed.Part) bool { return p.Digest == d }
	known := map[seed.Part]bool{} // nested indexes may list a document many times
	var contains func(seed.Part) bool
	contains = func(p seed.Part) bool {
		found, ok := known[p]
		if o := r.parsed[p].outline; !ok && o != nil {
			found = slices.ContainsFunc(o.Blobs, isBlob) || slices.ContainsFunc(o.Documents, contains)
			known[p] = found
		}
		return found || isBlob(p)
	}
	lacks := func(root image.Descriptor) bool { return !contains(seed.PartOf(root)) }
	return slices.DeleteFunc(slices.Clone(r.roots), lacks)
}

func containsBlob(doc *image.Document, d digest.Digest) bool {
	return (doc.Config != nil && doc.Config.Digest == d) || containsDigest(doc.Layers, d)
}

func containsDigest(all []image.Descriptor, d digest.Digest) bool {
	return slices.ContainsFunc(all, func(one image.Descriptor) bool { return one.Digest == d })
}

// pulledWith returns the documents of one kind that were pulled from repository name and list d: the maxRecent
// that were pulled last, newest first.
func (g *Index) pulledWith(name string, d digest.Digest, isKind func(mediaType string) bool) (all []image.Descriptor) {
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
func (g *Index) storedDocument(d image.Descriptor) (*image.Document, bool) {
	b, err := g.readDocument(d)
	if b == nil || err != nil {
		return nil, false
	}
	doc, err := image.Parse(d.MediaType, b)
	return doc, err == nil
}

// readDocument returns the bytes of a manifest or index, or nil if it is missing or damaged.
func (g *Index) readDocument(d image.Descriptor) ([]byte, error) {
	isHere := func() bool { // indexing is not a use
		size, err := g.deps.Blobs.Stat(d.Digest)
		return err == nil && size == d.Size
	}
	if d.Size > image.MaxManifest || (!g.deps.Content.InOverflow(d.Digest) && !isHere()) {
		return nil, nil
	}
	b, err := g.deps.Content.ReadBlob(d.Digest, image.MaxManifest)
	if int64(len(b)) != d.Size && !isHere() {
		return nil, nil // quarantined or dropped; opening it downloads it again
	}
	return b, err
}

// UnblockedChildren returns the platform manifests listed in the indexes pulled from repository name. It skips
// anything on the blocklist. Manifests for this machine's architecture come first.
func (g *Index) UnblockedChildren(name string) []image.Descriptor {
	var native, others []image.Descriptor
	for _, root := range g.imagesOf(name) {
		if !image.IsIndex(root.MediaType) || g.BlockOf(name, root.Digest) != nil {
			continue
		}
		index, ok := g.storedDocument(root)
		if !ok {
			continue
		}
		for _, m := range index.Manifests {
			switch {
			case !image.IsManifest(m.MediaType) || g.BlockOf(name, m.Digest) != nil:
			case m.Platform != nil && m.Platform.Architecture == runtime.GOARCH:
				native = append(native, m)
			default:
				others = append(others, m)
			}
		}
	}
	return append(native, others...)
}

// NamesWith returns the names (HOST/REPO) under which blob d may be read.
func (g *Index) NamesWith(d digest.Digest) (names []string, err error) {
	err = g.deps.Store.Upstream().View(func(tx kv.Txn) error {
		for key := range kv.Keys(tx, ImageKey, "") {
			name, _, _ := strings.Cut(key, "@")
			names = append(names, name)
		}
		return tx.Err()
	})
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool {
		_, ok := g.Find(name, d)
		return !ok
	}), err
}

// Lists reports whether the manifest m lists blob d. isStored is false if that is unknown.
func (g *Index) Lists(m image.Descriptor, d digest.Digest) (lists, isStored bool) {
	doc, ok := g.storedDocument(m)
	return ok && containsBlob(doc, d), ok
}

// IsDocument reports whether d is a manifest or an index.
func IsDocument(d image.Descriptor) bool {
	return image.IsManifest(d.MediaType) || image.IsIndex(d.MediaType)
}
