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

// Grants is an in-memory index of the blobs that each upstream repository's pulled manifests and indexes list. It does
// not decide who may read them.
type Grants struct {
	deps GrantsDeps
	log  *slog.Logger

	mu    sync.Mutex // never held during I/O, or while waiting for a repoIndex
	names map[string]*repoIndex
	size  int // the sum of their counted sizes
}

// maxGrants limits the entries in memory. Above it, repositories are dropped, and loaded again on their next use.
const maxGrants = 400_000

// NewGrants returns a Grants. It loads a repository's pulled images on first use.
func NewGrants(deps GrantsDeps, log *slog.Logger) *Grants {
	return &Grants{deps: deps, log: log, names: map[string]*repoIndex{}}
}

// Granted returns the descriptor of a blob, if an image that was pulled as name (HOST/REPO) contains it. That includes
// the blobs of a stored manifest that a pulled index only lists.
func (g *Grants) Granted(name string, d digest.Digest) (image.Descriptor, bool) {
	r := g.lock(name)
	defer g.unlock(name, r)
	p, ok := r.parts[d]
	return p.Descriptor(), ok
}

// isDirect reports whether d was itself pulled under name, or is listed directly in a manifest or index that was.
func (g *Grants) isDirect(name string, d digest.Digest) bool {
	r := g.lock(name)
	defer g.unlock(name, r)
	return r.pulled[d] != nil || len(r.parents[d]) > 0
}

// Invalidate clears the index. Call it after deleting the record of a pulled image.
func (g *Grants) Invalidate() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.names, g.size = map[string]*repoIndex{}, 0
}

// add records that the manifest or index root was pulled from repository name, and indexes its blobs. It refuses a new
// image that exceeds the limits of publishing, with an error that wraps [image.ErrTooLarge].
func (g *Grants) add(name string, root image.Descriptor) error {
	g.deps.Seeder.Touch(root.Digest)
	hasBlob(g.deps.Blobs, root) // protects it from a running garbage collection
	p := images.PartOf(root)
	if known, err := g.admit(name, p); known || err != nil {
		return err
	}
	if err := g.recordImage(name, root); err != nil {
		return err
	}
	// Invalidate may have replaced the index meanwhile. Any later one loads the new record by itself.
	r := g.lock(name)
	defer g.unlock(name, r)
	return g.load(name, r)
}

// admit reports whether p is already recorded as pulled. If it is not, admit checks that it may be.
func (g *Grants) admit(name string, p images.Part) (known bool, err error) {
	r := g.lock(name)
	defer g.unlock(name, r)
	if _, err := r.outline(p); err != nil {
		return false, err
	}
	doc := r.pulled[p.Digest]
	if doc == nil {
		return false, r.checkLimits(p)
	}
	if doc.refusal == nil && (image.IsIndex(p.MediaType) || r.hasConflicts || doc.Part != p) {
		r.addParts(p) // more of an index's manifests may be stored by now
	}
	return true, doc.refusal
}

// lock returns the index of repository name, loaded and locked.
func (g *Grants) lock(name string) *repoIndex {
	g.mu.Lock()
	r := g.names[name]
	if r == nil {
		r = newRepoIndex(g.readDocument)
		g.names[name] = r
	}
	g.mu.Unlock()

	r.mu.Lock()
	r.linkUnread()
	if r.loadedSize == 0 {
		if err := g.load(name, r); err != nil {
			g.log.Warn("cannot read the list of cached images", "err", err)
		} else {
			r.loadedSize = r.size
		}
	}
	return r
}

// unlock unlocks r, and enforces maxGrants. A repository that alone exceeds the limit stays until it has doubled, so
// that it is not loaded for every request.
func (g *Grants) unlock(name string, r *repoIndex) {
	defer r.mu.Unlock()
	if r.size == r.countedSize {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.names[name] != r {
		return
	}
	g.size += r.size - r.countedSize
	r.countedSize = r.size
	if r.size > max(maxGrants, 2*r.loadedSize) {
		g.drop(name)
	}
	for other := range g.names {
		if g.size <= maxGrants {
			break
		}
		if other != name {
			g.drop(other)
		}
	}
}

// drop removes a repository's index. The caller holds g.mu.
func (g *Grants) drop(name string) {
	g.size -= g.names[name].countedSize
	delete(g.names, name)
}

// load updates r from the stored records of repository name. The caller holds r.mu.
func (g *Grants) load(name string, r *repoIndex) error {
	roots, err := g.readImages(name)
	if err == nil {
		r.setPulled(roots)
	}
	return err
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
func (g *Grants) imagesOf(name string) []image.Descriptor {
	r := g.lock(name)
	defer g.unlock(name, r)
	return slices.Clone(r.roots)
}

// readImages is like imagesOf, but reads the store.
func (g *Grants) readImages(name string) (roots []image.Descriptor, err error) {
	var records []TagRecord
	err = g.deps.Store.Upstream().View(func(tx kv.Txn) error {
		for _, b := range tx.Each(ImageKey+name+"@", "") {
			if a, err := DecodeTagRecord(b); err == nil {
				records = append(records, a)
			}
		}
		return tx.Err()
	})
	slices.SortStableFunc(records, func(a, b TagRecord) int { return b.Checked.Compare(a.Checked) })
	for _, r := range records {
		roots = append(roots, r.Root)
	}
	return roots, err
}

// hasBlob reports whether a blob is stored with the expected size, and marks it as used.
func hasBlob(store *blobs.Store, d image.Descriptor) bool {
	size, err := store.Use(d.Digest)
	return err == nil && size == d.Size
}
