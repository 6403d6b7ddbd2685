package mirror

import (
	"log/slog"
	"slices"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/store"
)

// GrantsDeps are the dependencies of [Grants].
type GrantsDeps struct {
	Store  *store.Store
	Blobs  *blobs.Store
	Clock  clock.Source
	Blocks *authorlog.Blocks
	Seeder *images.Seeder
}

// Grants controls access to cached upstream blobs. It records which images were pulled from each upstream repository.
// A client may read a blob through a repository only if one of those images contains it and the blocklist allows it.
type Grants struct {
	deps GrantsDeps
	log  *slog.Logger

	mu    sync.Mutex
	names map[string]map[digest.Digest]grant
	size  int
}

// A grant records that clients may read a blob through an upstream repository.
type grant struct {
	desc   image.Descriptor
	direct bool // the blob was pulled itself, or a pulled manifest or index lists it
}

// NewGrants returns a Grants, which controls access to blobs cached from other registries. It loads a repository's
// list of pulled images on first use.
func NewGrants(deps GrantsDeps, log *slog.Logger) *Grants { return &Grants{deps: deps, log: log} }

// Granted returns the descriptor of a blob, if an image that was pulled as name (HOST/REPO) contains it.
func (g *Grants) Granted(name string, d digest.Digest) (image.Descriptor, bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	want, ok := g.forName(name)[d]
	return want.desc, ok
}

// isDirect reports whether d was itself pulled under name, or is listed directly in a manifest or index that was.
func (g *Grants) isDirect(name string, d digest.Digest) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.forName(name)[d].direct
}

// maxGrants limits the cached records of which blob clients may read through which repository. Above it, the cache is
// cleared and rebuilt from stored manifests.
const maxGrants = 200_000

// Invalidate clears the cache of which blobs clients may read through each repository, so that it is reloaded from the
// store.
func (g *Grants) Invalidate() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.names, g.size = nil, 0
}

// add records that image root was pulled from repository name, and lets clients read the blobs that its stored
// manifests list.
func (g *Grants) add(name string, root image.Descriptor) error {
	g.deps.Seeder.Touch(root.Digest)
	if err := g.recordImage(name, root); err != nil {
		return err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.walk(g.forName(name), root, 0)
}

// forName returns the blobs that clients may read through the repository name, loading the list if necessary. The
// caller holds mu.
func (g *Grants) forName(name string) map[digest.Digest]grant {
	if g.names == nil || g.size > maxGrants {
		g.names, g.size = map[string]map[digest.Digest]grant{}, 0
	}
	m, known := g.names[name]
	if !known {
		m = map[digest.Digest]grant{}
		g.names[name] = m
		for _, root := range g.imagesOf(name) {
			if err := g.walk(m, root, 0); err != nil {
				g.log.Debug("cannot read a cached image", "digest", root.Digest, "err", err)
			}
		}
	}
	return m
}

// walk adds blob d to m, the blobs that clients may read. If d is a stored manifest or index, walk also adds the blobs
// that it lists, recursively. depth is the nesting level of d, 0 for the pulled image itself.
func (g *Grants) walk(m map[digest.Digest]grant, d image.Descriptor, depth int) error {
	if _, known := m[d.Digest]; !known {
		g.size++
	}
	m[d.Digest] = grant{desc: d, direct: depth <= 1 || m[d.Digest].direct}
	if !image.IsManifest(d.MediaType) && !image.IsIndex(d.MediaType) || depth > image.MaxDepth || !hasBlob(g.deps.Blobs, d) {
		return nil
	}
	b, err := g.deps.Seeder.ReadBlob(d.Digest, image.MaxManifest)
	if err != nil && !hasBlob(g.deps.Blobs, d) {
		return nil // the blob was damaged; opening it downloads it again
	}
	if err != nil {
		return err
	}
	doc, err := image.Parse(d.MediaType, b)
	if err != nil {
		return err
	}
	below := append([]image.Descriptor{}, doc.Manifests...)
	if doc.Config != nil {
		below = append(below, *doc.Config)
	}
	for _, l := range doc.Layers {
		if !image.IsForeign(l.MediaType) {
			below = append(below, l)
		}
	}
	for _, c := range below {
		c = image.Descriptor{MediaType: c.MediaType, Digest: c.Digest, Size: c.Size}
		if err := g.walk(m, c, depth+1); err != nil {
			return err
		}
	}
	return nil
}

// recordImage records in the store that an image was pulled under name.
func (g *Grants) recordImage(name string, root image.Descriptor) error {
	root = image.Descriptor{MediaType: root.MediaType, Digest: root.Digest, Size: root.Size}
	return g.deps.Store.Upstream().Update(func(tx kv.Txn) error {
		prefix, key := ImageKey+name+"@", root.Digest.String()
		if old, err := tx.Get(prefix + key); err == nil {
			if _, err := DecodeTagRecord(old); err == nil {
				return nil
			}
		}
		return PutRecord(tx, prefix, key, TagRecord{Root: root, Checked: g.deps.Clock.Now().UTC()}, maxImagesPerName)
	})
}

// imagesOf returns the images that were pulled under a name, newest first.
func (g *Grants) imagesOf(name string) (roots []image.Descriptor) {
	var records []TagRecord
	err := g.deps.Store.Upstream().View(func(tx kv.Txn) error {
		for _, b := range tx.Each(ImageKey+name+"@", "") {
			if a, err := DecodeTagRecord(b); err == nil {
				records = append(records, a)
			}
		}
		return tx.Err()
	})
	if err != nil {
		g.log.Warn("cannot read the list of cached images", "err", err)
	}
	slices.SortStableFunc(records, func(a, b TagRecord) int { return b.Checked.Compare(a.Checked) })
	for _, r := range records {
		roots = append(roots, r.Root)
	}
	return roots
}

// hasBlob reports whether a blob is stored with the expected size, and marks it as used.
func hasBlob(store *blobs.Store, d image.Descriptor) bool {
	size, err := store.Use(d.Digest)
	return err == nil && size == d.Size
}
