package pulled

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// Deps are the dependencies of [Index].
type Deps struct {
	Store       *store.Store
	Blobs       *blobs.Store
	Clock       clock.Source
	Blocks      *authorlog.Blocks
	Content     imageContent
	Gates       releaseGates
	LocalImages imageRecords
}

// These are the methods of package seed that this package uses.
type (
	imageContent interface {
		InOverflow(d digest.Digest) bool
		ReadBlob(d digest.Digest, limit int64) ([]byte, error)
	}
	releaseGates interface {
		MayServeBlob(ctx context.Context, d digest.Digest) bool
	}
	imageRecords interface {
		Touch(root digest.Digest)
	}
)

// Index is an in-memory index of the blobs that each upstream repository's pulled manifests and indexes list. It does
// not decide who may read them.
type Index struct {
	deps Deps
	log  *slog.Logger
	// removed has the blobs of the latest images that lost their records, for clients that are still pulling them.
	removed *lru.LRU[repoBlob, seed.Part]
	// newSubjects counts the records of referrers that were added since the start.
	newSubjects atomic.Int64

	mu    sync.Mutex // never held during I/O, or while waiting for a repoIndex
	names map[string]*repoIndex
	size  int // the sum of their counted sizes
}

// maxEntries limits the entries in memory. Above it, repositories are dropped, and loaded again on their next use.
const maxEntries = 400_000

// maxRemoved limits Index.removed.
const maxRemoved = 8192

type repoBlob struct {
	name   string
	digest digest.Digest
}

// NewIndex returns an Index. It loads a repository's pulled images on first use.
func NewIndex(deps Deps, log *slog.Logger) *Index {
	return &Index{
		deps:    deps,
		log:     log,
		removed: lru.New[repoBlob, seed.Part](maxRemoved),
		names:   map[string]*repoIndex{},
	}
}

// Find returns the descriptor of a blob, if an image that was pulled as name (HOST/REPO) contains it. That includes
// the blobs of a stored manifest that a pulled index only lists.
func (g *Index) Find(name string, d digest.Digest) (image.Descriptor, bool) {
	r := g.lock(name)
	defer g.unlock(name, r)
	p, ok := r.parts[d]
	if !ok {
		p, ok = g.removed.Get(repoBlob{name, d})
	}
	return p.Descriptor(), ok
}

// IsDirect reports whether d was itself pulled under name, or is listed directly in a manifest or index that was.
func (g *Index) IsDirect(name string, d digest.Digest) bool {
	r := g.lock(name)
	defer g.unlock(name, r)
	return r.pulled[d] != nil || len(r.parents[d]) > 0
}

// Forget removes the image root of repository name from the index. Call it after deleting the image's record.
func (g *Index) Forget(name string, root digest.Digest) {
	g.mu.Lock()
	r := g.names[name]
	g.mu.Unlock()
	if r == nil {
		return
	}
	r.mu.Lock()
	defer g.unlock(name, r)
	if doc := r.pulled[root]; doc != nil && !g.IsRecorded(name, root) { // it may have been pulled again
		for _, p := range r.remove(doc) {
			g.removed.Set(repoBlob{name, p.Digest}, p)
		}
	}
}

// Add records that the manifest or index root was pulled from repository name, and indexes its blobs. It refuses a new
// image that exceeds the limits of publishing, with an error that wraps [image.ErrTooLarge].
func (g *Index) Add(name string, root image.Descriptor) error {
	g.deps.LocalImages.Touch(root.Digest)
	return g.AddAt(name, root, g.deps.Clock.Now())
}

// AddAt is add for a pull at the given time. It does not mark the image as used.
func (g *Index) AddAt(name string, root image.Descriptor, at time.Time) error {
	HasBlob(g.deps.Blobs, root) // protects it from a running garbage collection
	p := seed.PartOf(root)
	if known, err := g.admit(name, p); known || err != nil {
		return err
	}
	if err := g.RecordImage(name, root, at); err != nil {
		g.log.Warn("cannot save the record of a cached image", "err", api.SpaceError(err))
	}
	r := g.lock(name)
	defer g.unlock(name, r)
	doc := r.insert(p)
	doc.isSaved = g.IsRecorded(name, root.Digest) // it may already have been evicted
	r.linkUnread()
	r.promote(doc)
	return nil
}

// admit reports whether p is already recorded as pulled. If it is not, admit checks that it may be.
func (g *Index) admit(name string, p seed.Part) (known bool, err error) {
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
	r.promote(doc)
	return doc.isSaved, doc.refusal
}

// lock returns the index of repository name, loaded and locked.
func (g *Index) lock(name string) *repoIndex {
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

// unlock unlocks r, and enforces maxEntries. A repository that alone exceeds the limit stays until it has doubled, so
// that it is not loaded for every request.
func (g *Index) unlock(name string, r *repoIndex) {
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
	if r.size > max(maxEntries, 2*r.loadedSize) {
		g.drop(name)
	}
	for other := range g.names {
		if g.size <= maxEntries {
			break
		}
		if other != name {
			g.drop(other)
		}
	}
}

// drop removes a repository's index. The caller holds g.mu.
func (g *Index) drop(name string) {
	g.size -= g.names[name].countedSize
	delete(g.names, name)
}

// load fills r from the stored records of repository name. The caller holds r.mu.
func (g *Index) load(name string, r *repoIndex) error {
	roots, err := g.readImages(name)
	if err == nil {
		r.fill(roots)
	}
	return err
}

// RecordImage records in the store that an image was pulled under name.
func (g *Index) RecordImage(name string, root image.Descriptor, at time.Time) error {
	if g.IsRecorded(name, root.Digest) {
		return nil
	}
	a := Image{name, TagRecord{Root: seed.PartOf(root).Descriptor(), Checked: at.UTC()}}
	return kv.UpdateUnsynced(g.deps.Store.Upstream(), func(tx kv.Txn) error {
		return tx.Set(a.key(), peers.Encode(a.TagRecord))
	})
}

// IsRecorded reports whether the store has a valid record of the image root under name.
func (g *Index) IsRecorded(name string, root digest.Digest) bool {
	return g.deps.Store.Upstream().View(func(tx kv.Txn) error {
		b, err := tx.Get(ImageKey + name + "@" + root.String())
		if err == nil {
			_, err = DecodeTagRecord(b)
		}
		return err
	}) == nil
}

// imagesOf returns the maxRecent images that were pulled last under a name, newest first.
func (g *Index) imagesOf(name string) []image.Descriptor {
	r := g.lock(name)
	defer g.unlock(name, r)
	return slices.Clone(r.roots)
}

// readImages returns all recorded images of a name, newest first.
func (g *Index) readImages(name string) (roots []image.Descriptor, err error) {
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

// HasBlob reports whether a blob is stored with the expected size, and marks it as used.
func HasBlob(store *blobs.Store, d image.Descriptor) bool {
	size, err := store.Use(d.Digest)
	return err == nil && size == d.Size
}
