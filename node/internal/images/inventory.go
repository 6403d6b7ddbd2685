package images

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// UseLocal finds a held image for who uses it.
func (s *Seeder) UseLocal(ih metainfo.Infohash) (*LocalImage, bool) {
	held, ok := s.Inventory.Use(ih, s.deps.Clock.Now())
	if part, here := s.Inventory.Get(ih); here {
		s.Touch(part.Map.Image.Digest)
	}
	return held, ok
}

// SameBlobs reports whether an image has the blobs that a torrent map lists.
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

// LocalImage is an accepted image that is here, and therefore given to others: whole, or only for
// some of its platforms.
type LocalImage struct {
	Record store.Held
	Map    image.TorrentMap // with the blobs that are here
	Subset *PlatformSubset  // nil: all are
}

// lastUseTimes are when somebody here used a held image last.
type lastUseTimes map[metainfo.Infohash]time.Time

// Inventory is the stock of images held, as the doors ask for it: what may be
// given to peers is what some accepted release covers, and nothing else.
type Inventory struct {
	mu      sync.RWMutex
	Images  map[metainfo.Infohash]*LocalImage // those that are here whole
	partial map[metainfo.Infohash]*LocalImage // the others
	// ByBlob has the held images that a blob belongs to.
	ByBlob map[digest.Digest][]metainfo.Infohash
	// Layer finds the blob of a layer torrent.
	Layer map[metainfo.Infohash]digest.Digest
	// withdrawn are those that are not seeded, because no release is accepted.
	withdrawn map[metainfo.Infohash]bool
	// lost are images that were here whole, and lack a file now. Who wants a part of one has all of
	// it mended: nobody asked for less.
	lost          map[metainfo.Infohash]bool
	parentIndexes map[metainfo.Infohash][]digest.Digest // indexes that are given with an image
	Used          lastUseTimes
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

// Add puts an image into the stock, in the place of a part of it.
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

// SetLost notes that an image which was held whole lacks a file, or that this does not matter any more.
func (h *Inventory) SetLost(ih metainfo.Infohash, lost bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.lost[ih] = lost; !lost {
		delete(h.lost, ih)
	}
}

func (h *Inventory) isLost(ih metainfo.Infohash) bool {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return h.lost[ih]
}

// Remove takes an image out of the stock.
func (h *Inventory) Remove(ih metainfo.Infohash) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.removeLocked(ih)
}

// removeLocked does so. The caller holds mu.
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

// unindexBlobs undoes what Add noted of the blobs of an image. The caller holds mu.
func (h *Inventory) unindexBlobs(ih metainfo.Infohash, hold *LocalImage) {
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

// RemoveIdle takes an image out of the stock that nobody used since a time.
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

// Use is Image for who uses it. That something uses a part of one is noted too.
func (h *Inventory) Use(ih metainfo.Infohash, now time.Time) (*LocalImage, bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if _, ok := h.getLocked(ih); ok {
		h.Used[ih] = now
	}
	hold, ok := h.Images[ih]
	return hold, ok
}

// LastUse is when somebody used an image last, at the latest when it came.
func (h *Inventory) LastUse(ih metainfo.Infohash) time.Time {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return h.lastUseLocked(ih)
}

// lastUseLocked does so. The caller holds mu.
func (h *Inventory) lastUseLocked(ih metainfo.Infohash) time.Time {
	if at, ok := h.Used[ih]; ok {
		return at
	}
	if hold, ok := h.getLocked(ih); ok {
		return hold.Record.Added
	}
	return time.Time{}
}

// Complete finds an image that is held whole.
func (h *Inventory) Complete(ih metainfo.Infohash) (*LocalImage, bool) {
	h.mu.RLock()
	defer h.mu.RUnlock()
	hold, ok := h.Images[ih]
	return hold, ok
}

// Get finds an image of which all or some platforms are held.
func (h *Inventory) Get(ih metainfo.Infohash) (*LocalImage, bool) {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return h.getLocked(ih)
}

// getLocked does so. The caller holds mu.
func (h *Inventory) getLocked(ih metainfo.Infohash) (*LocalImage, bool) {
	if hold, ok := h.Images[ih]; ok {
		return hold, true
	}
	hold, ok := h.partial[ih]
	return hold, ok
}

// WithBlob are the held images that a blob belongs to.
func (h *Inventory) WithBlob(d digest.Digest) []metainfo.Infohash {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return slices.Clone(h.ByBlob[d])
}

// setWithdrawn notes that an image is not seeded any more, or that it is again,
// and reports whether that is new.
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

// LayerBlob finds the blob of a layer torrent.
func (h *Inventory) LayerBlob(ih metainfo.Infohash) (digest.Digest, bool) {
	h.mu.RLock()
	defer h.mu.RUnlock()
	d, ok := h.Layer[ih]
	return d, ok
}

// All are the images held, whole or in part.
func (h *Inventory) All() []*LocalImage {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return slices.AppendSeq(slices.Collect(maps.Values(h.Images)), maps.Values(h.partial))
}

// IsPartialRoot reports whether a document is the first one of an image, and no image that is held whole
// has it.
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

// Partial are the images of which only some platforms are held.
func (h *Inventory) Partial() []*LocalImage {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return slices.Collect(maps.Values(h.partial))
}

// loadInventory reads the records of held images back at the start. A record
// whose torrent map or blobs are gone is passed over with a warning: the image
// can be fetched again.
func (s *Seeder) loadInventory() error {
	records, err := s.deps.Store.AllHeld()
	if err != nil {
		return err
	}
	for _, rec := range records {
		hold, ih, err := s.ReadLocalImage(rec)
		if err != nil {
			s.log.Warn("an image is incomplete on the disk", "digest", rec.Root.Digest, "err", err)
			s.Inventory.SetLost(ih, true)
			continue
		}
		s.Inventory.Add(ih, hold)
		if at := s.LastAccess(rec.Root.Digest, rec.Added); at.After(rec.Added) {
			s.Inventory.Use(ih, at)
		}
	}
	if err := s.loadSubsets(); err != nil {
		return err
	}
	return loadParentIndexes(s)
}

// RestoreOwnReleases holds the images of this node's own releases that are here but
// not held: a crash came between the signing and the holding.
func (s *Seeder) RestoreOwnReleases(ctx context.Context) error {
	return s.deps.Ledger.EntriesOf(ctx, s.deps.Me.ID, 0, func(e *ledger.Entry) error {
		if e.Release != nil {
			RestoreOwn(ctx, s, e.Release)
		}
		return nil
	})
}

// RestoreOwn holds an image that this author released or shares, unless it is held, not here
// whole, or was removed.
func RestoreOwn(ctx context.Context, x *Seeder, r *ledger.Release) {
	if x.Inventory.HasComplete(r.Infohash) || x.IsRemoved(r.Infohash) {
		return
	}
	rec := store.Held{
		Infohash: r.Infohash, Map: r.Torrents.Digest, Size: r.Size,
		Root: image.Descriptor{MediaType: r.Image.MediaType, Digest: r.Image.Digest, Size: r.Image.Size},
	}
	hold, _, err := x.ReadLocalImage(rec)
	if err != nil {
		x.log.Debug("own image is not here whole", "digest", rec.Root.Digest, "err", err)
		return
	}
	if _, err := x.Register(ctx, hold.Map, rec.Map); err != nil {
		x.log.Warn("cannot seed your own image", "digest", rec.Root.Digest, "err", err)
	}
}

// Unregister removes an image from the inventory. Its files stay until their disk space is needed.
func (s *Seeder) Unregister(ctx context.Context, ih metainfo.Infohash) error {
	hold, held := s.Inventory.Get(ih)
	if !held {
		return nil
	}
	if err := s.DeleteRecord(hold); err != nil {
		return fmt.Errorf("removing the record of an image: %w", err)
	}
	s.Inventory.Remove(ih)
	if s.deps.Net != nil && s.deps.Swarm != nil {
		s.Unseed(ctx, ih, hold)
	}
	return nil
}

// ReadLocalImage reads the torrent map of a held image, and looks whether all of its blobs
// are here.
func (s *Seeder) ReadLocalImage(rec store.Held) (*LocalImage, metainfo.Infohash, error) {
	ih, err := metainfo.ParseInfohash(rec.Infohash)
	if err != nil {
		return nil, ih, err
	}
	m, err := s.ReadMap(rec.Map)
	if err != nil {
		return nil, ih, fmt.Errorf("reading its torrent map: %w", err)
	}
	return &LocalImage{Record: rec, Map: m}, ih, s.checkBlobsExist(m.Blobs)
}

// checkBlobsExist is an error unless all of these blobs are here.
func (s *Seeder) checkBlobsExist(blobs []image.TorrentBlob) error {
	for _, b := range blobs {
		size, err := s.deps.Blobs.Stat(b.Digest)
		if err != nil {
			return fmt.Errorf("looking for blob %s: %w", b.Digest, err)
		}
		if size != b.Size {
			return fmt.Errorf("blob %s has %d bytes instead of %d", b.Digest, size, b.Size)
		}
	}
	return nil
}

// ReadMap reads a torrent map that is here.
func (s *Seeder) ReadMap(d digest.Digest) (image.TorrentMap, error) {
	b, err := s.ReadBlob(d, image.MaxManifest)
	if err != nil {
		return image.TorrentMap{}, err
	}
	return image.ParseTorrentMap(b)
}
