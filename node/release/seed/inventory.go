package seed

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/memo"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// SameBlobs reports whether img consists of exactly the blobs that m lists.
func SameBlobs(img *image.Image, m image.TorrentMap) bool {
	if len(img.Blobs) != len(m.Blobs) {
		return false
	}
	for i, b := range img.Blobs {
		if b.Digest != m.Blobs[i].Digest || b.Size != m.Blobs[i].Size {
			return false
		}
	}
	return true
}

// LocalImage is a verified image that this node stores and seeds, for all or some of its platforms.
type LocalImage struct {
	Record store.Held
	Map    image.TorrentMap // the image's blobs and their torrents; only those stored here
	Subset *PlatformSubset  // which platforms are stored; nil if all are
}

// lastUseTimes holds the time of each local image's last use.
type lastUseTimes map[metainfo.Infohash]time.Time

// Inventory is the in-memory index of local images and their blobs. The node consults it to serve peers only blobs
// that belong to a valid release.
type Inventory struct {
	mu      sync.RWMutex
	Images  map[metainfo.Infohash]*LocalImage // complete images
	partial map[metainfo.Infohash]*LocalImage // images stored for only some platforms
	// ByBlob maps a blob to the local images that contain it.
	ByBlob map[digest.Digest][]metainfo.Infohash
	// Layer maps the infohash of a layer torrent to its blob.
	Layer map[metainfo.Infohash]digest.Digest
	// withdrawn marks the images that are not seeded, because they have no valid release.
	withdrawn map[metainfo.Infohash]bool
	// lost marks images that were complete but now lack a file. Fetching any platform of such an image repairs all
	// platforms, because the user wanted the whole image.
	lost          map[metainfo.Infohash]bool
	parentIndexes map[metainfo.Infohash][]digest.Digest // upstream multi-platform indexes that list each image
	Used          lastUseTimes

	version uint64        // counts additions and removals
	added   []*LocalImage // the additions since the last removal

	changes memo.Counter
}

// NewInventory returns an empty Inventory.
func NewInventory() *Inventory {
	return &Inventory{
		Images:  map[metainfo.Infohash]*LocalImage{},
		partial: map[metainfo.Infohash]*LocalImage{},
		ByBlob:  map[digest.Digest][]metainfo.Infohash{},
		Layer:   map[metainfo.Infohash]digest.Digest{},

		withdrawn:     map[metainfo.Infohash]bool{},
		lost:          map[metainfo.Infohash]bool{},
		parentIndexes: map[metainfo.Infohash][]digest.Digest{},
		Used:          lastUseTimes{},
	}
}

// Add adds an image, replacing a partial entry for it. It does nothing if the image is already complete.
func (h *Inventory) Add(ih metainfo.Infohash, hold *LocalImage) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if _, known := h.Images[ih]; known {
		return
	}
	if part, known := h.partial[ih]; known {
		delete(h.partial, ih)
		h.unindexBlobs(ih, part)
	}
	if hold.Subset != nil {
		h.partial[ih] = hold
	} else {
		h.Images[ih] = hold
		delete(h.lost, ih)
	}
	h.version, h.added = h.version+1, append(h.added, hold)
	h.changes.Add()
	h.ByBlob[hold.Record.Map] = append(h.ByBlob[hold.Record.Map], ih)
	for _, b := range hold.Map.Blobs {
		h.ByBlob[b.Digest] = append(h.ByBlob[b.Digest], ih)
		if b.Infohash == "" {
			continue
		}
		if lih, err := metainfo.ParseInfohash(b.Infohash); err == nil {
			h.Layer[lih] = b.Digest
		}
	}
}

// Version changes when an image, or an index that lists one, is added or removed. The node's start does that without a
// write.
func (h *Inventory) Version() memo.Version { return h.changes.Version() }

// SetLost sets or clears the mark that a formerly complete image lacks a file.
func (h *Inventory) SetLost(ih metainfo.Infohash, lost bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.lost[ih] = lost; !lost {
		delete(h.lost, ih)
	}
}

// IsLost reports whether image ih was marked with [Inventory.SetLost].
func (h *Inventory) IsLost(ih metainfo.Infohash) bool {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return h.lost[ih]
}

// Remove removes an image from the inventory. It deletes no files.
func (h *Inventory) Remove(ih metainfo.Infohash) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.removeLocked(ih)
}

// removeLocked removes image ih from the inventory, without deleting files. The caller holds mu.
func (h *Inventory) removeLocked(ih metainfo.Infohash) {
	hold, ok := h.getLocked(ih)
	if !ok {
		return
	}
	delete(h.Images, ih)
	delete(h.partial, ih)
	delete(h.Used, ih)
	delete(h.withdrawn, ih)
	for _, index := range h.parentIndexes[ih] {
		h.unindexBlob(index, ih)
	}
	delete(h.parentIndexes, ih)
	h.unindexBlobs(ih, hold)
}

// unindexBlobs removes an image's entries from ByBlob and Layer. The caller holds mu.
func (h *Inventory) unindexBlobs(ih metainfo.Infohash, hold *LocalImage) {
	h.version, h.added = h.version+1, nil
	h.changes.Add()
	h.unindexBlob(hold.Record.Map, ih)
	for _, b := range hold.Map.Blobs {
		h.unindexBlob(b.Digest, ih)
		if _, covered := h.ByBlob[b.Digest]; covered || b.Infohash == "" {
			continue
		}
		if lih, err := metainfo.ParseInfohash(b.Infohash); err == nil {
			delete(h.Layer, lih)
		}
	}
}

func (h *Inventory) unindexBlob(d digest.Digest, ih metainfo.Infohash) {
	left := slices.DeleteFunc(slices.Clone(h.ByBlob[d]), func(of metainfo.Infohash) bool { return of == ih })
	if h.ByBlob[d] = left; len(left) == 0 {
		delete(h.ByBlob, d)
	}
}

// RemoveIdle removes and returns an image, unless it has been used since the given time.
func (h *Inventory) RemoveIdle(ih metainfo.Infohash, since time.Time) (*LocalImage, bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	hold, ok := h.getLocked(ih)
	if !ok || !h.lastUseLocked(ih).Before(since) {
		return nil, false
	}
	h.removeLocked(ih)
	return hold, true
}

// Use records a use of a complete or partial image. It returns the image only if it is complete.
func (h *Inventory) Use(ih metainfo.Infohash, now time.Time) (*LocalImage, bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if _, ok := h.getLocked(ih); ok {
		h.Used[ih] = now
	}
	hold, ok := h.Images[ih]
	return hold, ok
}

// LastUse returns when an image was last used, or when it was added if it was never used.
func (h *Inventory) LastUse(ih metainfo.Infohash) time.Time {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return h.lastUseLocked(ih)
}

// lastUseLocked returns when image ih was last used, or when it was added if it was never used. The caller holds mu.
func (h *Inventory) lastUseLocked(ih metainfo.Infohash) time.Time {
	if at, ok := h.Used[ih]; ok {
		return at
	}
	if hold, ok := h.getLocked(ih); ok {
		return hold.Record.Added
	}
	return time.Time{}
}

// Complete returns an image if all its platforms are stored.
func (h *Inventory) Complete(ih metainfo.Infohash) (*LocalImage, bool) {
	h.mu.RLock()
	defer h.mu.RUnlock()
	hold, ok := h.Images[ih]
	return hold, ok
}

// Get returns an image if all or some of its platforms are stored.
func (h *Inventory) Get(ih metainfo.Infohash) (*LocalImage, bool) {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return h.getLocked(ih)
}

// getLocked returns image ih if all or some of its platforms are stored. The caller holds mu.
func (h *Inventory) getLocked(ih metainfo.Infohash) (*LocalImage, bool) {
	if hold, ok := h.Images[ih]; ok {
		return hold, true
	}
	hold, ok := h.partial[ih]
	return hold, ok
}

// WithBlob returns the infohashes of the local images that contain blob d.
func (h *Inventory) WithBlob(d digest.Digest) []metainfo.Infohash { return slices.Clone(h.withBlob(d)) }

// withBlob is WithBlob without the copy, because all images may share a layer. The caller must not change the result.
func (h *Inventory) withBlob(d digest.Digest) []metainfo.Infohash {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return h.ByBlob[d]
}

// setWithdrawn records whether seeding of an image is suspended, and reports whether the state changed.
func (h *Inventory) setWithdrawn(ih metainfo.Infohash, withdrawn bool) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if _, held := h.getLocked(ih); !held || h.withdrawn[ih] == withdrawn {
		return false
	}
	if h.withdrawn[ih] = withdrawn; !withdrawn {
		delete(h.withdrawn, ih)
	}
	return true
}

// LayerBlob returns the digest of the local layer whose torrent has the infohash ih, and whether there is one.
func (h *Inventory) LayerBlob(ih metainfo.Infohash) (digest.Digest, bool) {
	h.mu.RLock()
	defer h.mu.RUnlock()
	d, ok := h.Layer[ih]
	return d, ok
}

// All returns all local images, complete or partial.
func (h *Inventory) All() []*LocalImage {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return slices.AppendSeq(slices.Collect(maps.Values(h.Images)), maps.Values(h.partial))
}

// newestFirst returns all local images, the last added first. In this order their log entries are near each other in
// the database, so that its cache serves most reads.
func (h *Inventory) newestFirst() []*LocalImage {
	all := h.All()
	slices.SortFunc(all, func(a, b *LocalImage) int { return b.Record.Added.Compare(a.Record.Added) })
	return all
}

// AddedSince returns the images that were added since an earlier call returned version. ok is false if any was removed.
func (h *Inventory) AddedSince(version uint64) (added []*LocalImage, now uint64, ok bool) {
	h.mu.RLock()
	defer h.mu.RUnlock()
	n := h.version - version
	if n > uint64(len(h.added)) {
		return nil, h.version, false
	}
	return slices.Clone(h.added[len(h.added)-int(n):]), h.version, true
}

// IsPartialRoot reports whether root is the root manifest of a partially stored image, and belongs to no complete
// image.
func (h *Inventory) IsPartialRoot(root digest.Digest) bool {
	h.mu.RLock()
	defer h.mu.RUnlock()
	first := false
	for _, ih := range h.ByBlob[root] {
		part, ok := h.partial[ih]
		if !ok {
			return false
		}
		first = first || part.Map.Image.Digest == root
	}
	return first
}

// Partial returns the images that are stored for only some platforms.
func (h *Inventory) Partial() []*LocalImage {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return slices.Collect(maps.Values(h.partial))
}
