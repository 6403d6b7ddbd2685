package images

import (
	"context"
	"fmt"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// PlatformSubset says which platforms of an image are here, where that is not all of it. All documents are,
// so that anybody sees what there is; the layers are those of some manifests.
type PlatformSubset struct {
	FullMap           image.TorrentMap // what the author signed; that of the Holding has what is here
	Platforms         []string
	platformManifests []platformManifest
	manifests         []digest.Digest
}

// subsetKey + infohash -> subsetRecord, in the bucket store.Storage. An earlier release does not know
// it: there the image is not held, and its files go when nothing else needs them.
const subsetKey = "part/"

// subsetRecord is what is kept of an image that is here in part. It is written last, and alone:
// a crash before that leaves files that the next fetch finds.
type subsetRecord struct {
	Held      store.Held      `json:"held"`
	Manifests []digest.Digest `json:"manifests"` // with all of their layers
}

func decodeSubset(b []byte) (rec subsetRecord, err error) {
	if err := peers.DecodeStrict(b, &rec); err != nil {
		return rec, err
	}
	if len(rec.Manifests) == 0 || len(rec.Manifests) > image.MaxBlobs {
		return rec, fmt.Errorf("%w: %d manifests", errdefs.ErrMalformed, len(rec.Manifests))
	}
	for _, d := range append([]digest.Digest{rec.Held.Map, rec.Held.Root.Digest}, rec.Manifests...) {
		if err := image.CheckDigest(d); err != nil {
			return rec, err
		}
	}
	_, err = metainfo.ParseInfohash(rec.Held.Infohash)
	return rec, err
}

// subsetOf describes what some manifests of an image have. All of them may be all of the image.
func subsetOf(rec store.Held, m image.TorrentMap, all []platformManifest, manifests []digest.Digest) *LocalImage {
	p := &PlatformSubset{FullMap: m, platformManifests: all, manifests: manifests}
	hold := &LocalImage{Record: rec, Map: m, Subset: p}
	hold.Map.Blobs, hold.Map.Size = filterBlobs(m, all, manifests), 0
	for _, b := range hold.Map.Blobs {
		hold.Map.Size += b.Size
	}
	for _, b := range all {
		if !slices.Contains(manifests, b.manifest) {
			continue
		}
		for _, name := range b.platforms {
			if !slices.Contains(p.Platforms, name) {
				p.Platforms = append(p.Platforms, name)
			}
		}
	}
	return hold
}

// SignedMap is the torrent map that an author signed, also of an image that is here in part.
func (li *LocalImage) SignedMap() image.TorrentMap {
	if li.Subset != nil {
		return li.Subset.FullMap
	}
	return li.Map
}

// hasManifest reports whether a manifest is here with its layers.
func (li *LocalImage) hasManifest(manifest digest.Digest) bool {
	return li.Subset == nil || slices.Contains(li.Subset.manifests, manifest)
}

// FillLocalStatus notes whether an image is here, or which platforms of it are.
func (s *Seeder) FillLocalStatus(ih metainfo.Infohash, f *authorlog.Found) {
	hold, ok := s.Inventory.Get(ih)
	if f.Local = ok && hold.Subset == nil; ok && hold.Subset != nil {
		f.LocalPlatforms = hold.Subset.Platforms
	}
}

// HasPlatform reports whether an image is here for a platform, as a fetch for that would find it.
func (s *Seeder) HasPlatform(ctx context.Context, ih metainfo.Infohash, platform string) bool {
	hold, ok := s.Inventory.Get(ih)
	if !ok || hold.Subset == nil {
		return ok
	}
	pick, err := pickPlatform(platform)
	if err != nil || pick == nil {
		return false
	}
	d, err := pick(ctx, RootOf(hold.Map), s.ReadDocument)
	return err == nil && hold.hasManifest(d)
}

// IsSubsetIntact reports whether an image that is held in part lost nothing of that. Else it is to be
// fetched again.
func (s *Seeder) IsSubsetIntact(ctx context.Context, ih metainfo.Infohash) bool {
	hold, ok := s.Inventory.Get(ih)
	if !ok {
		return false
	}
	s.verifySuspects(ctx, hold.Map.Blobs)
	return s.checkBlobsExist(hold.Map.Blobs) == nil
}

// registerPlatform adds a manifest to what is held of an accepted image. Its files and their torrents are
// here, and stay until then.
func (s *Seeder) registerPlatform(m image.TorrentMap, mapDigest digest.Digest, all []platformManifest, manifest digest.Digest) (*LocalImage, error) {
	s.subsetMu.Lock()
	defer s.subsetMu.Unlock()
	ih, err := metainfo.ParseInfohash(m.Infohash)
	if err != nil {
		return nil, err
	}
	manifests := []digest.Digest{manifest}
	if old, here := s.Inventory.Get(ih); here {
		if old.hasManifest(manifest) {
			s.UseLocal(ih)
			return old, nil
		}
		manifests = append(manifests, old.Subset.manifests...)
	}
	rec := store.Held{Infohash: m.Infohash, Root: RootOf(m), Map: mapDigest, Size: m.Size, Added: s.deps.Clock.Now().UTC()}
	hold := subsetOf(rec, m, all, manifests)
	b := peers.Encode(subsetRecord{Held: rec, Manifests: manifests})
	if err := s.deps.Store.Storage().Update(func(tx kv.Txn) error { return tx.Set(subsetKey+m.Infohash, b) }); err != nil {
		return nil, fmt.Errorf("recording a part of the image: %w", errdefs.SpaceError(err))
	}
	s.Inventory.Add(ih, hold)
	s.UseLocal(ih)
	s.clearRemoved(m.Infohash)
	return hold, nil
}

// localSubset finds an image of which a manifest is held with all that belongs to it. What was lost
// of that is to be fetched again.
func (s *Seeder) localSubset(ctx context.Context, ih metainfo.Infohash, manifest digest.Digest) (*LocalImage, bool) {
	hold, ok := s.Inventory.Get(ih)
	if !ok || hold.Subset == nil || !hold.hasManifest(manifest) {
		return nil, false
	}
	s.UseLocal(ih)
	needed := filterBlobs(hold.Subset.FullMap, hold.Subset.platformManifests, []digest.Digest{manifest})
	s.verifySuspects(ctx, needed)
	if err := s.checkBlobsExist(needed); err != nil {
		s.log.Warn("a part of an image was lost", "infohash", ih, "err", err)
		return nil, false
	}
	return hold, true
}

// loadSubsets reads back, at the start, of which images there are parts. Manifests that lost a file
// are passed over: they can be fetched again.
func (s *Seeder) loadSubsets() error {
	var stale []string
	err := s.deps.Store.Storage().View(func(tx kv.Txn) error {
		for key, b := range tx.Each(subsetKey, "") {
			if err := s.loadSubset(b); err != nil {
				s.log.Warn("files are missing from an image that is partly here", "infohash", key, "err", err)
				stale = append(stale, subsetKey+key)
			}
		}
		return tx.Err()
	})
	if err != nil {
		return err
	}
	return deleteKeys(s.deps.Store.Storage(), stale)
}

func (s *Seeder) loadSubset(b []byte) error {
	rec, err := decodeSubset(b)
	if err != nil {
		return err
	}
	hold, err := s.readSubset(rec)
	if err != nil {
		return err
	}
	ih, err := metainfo.ParseInfohash(rec.Held.Infohash)
	if err != nil {
		return err
	}
	s.Inventory.Add(ih, hold) // unless it is held whole: a crash came before this was forgotten
	if at := s.LastAccess(rec.Held.Root.Digest, rec.Held.Added); at.After(rec.Held.Added) {
		s.Inventory.Use(ih, at)
	}
	return nil
}

// readSubset finds what is here of an image, by its documents.
func (s *Seeder) readSubset(rec subsetRecord) (*LocalImage, error) {
	m, err := s.ReadMap(rec.Held.Map)
	if err != nil {
		return nil, fmt.Errorf("reading its torrent map: %w", err)
	}
	all, err := platformManifests(context.Background(), RootOf(m), s.ReadDocument)
	if err != nil {
		return nil, err
	}
	var whole []digest.Digest
	for _, manifest := range rec.Manifests {
		if err = s.checkBlobsExist(filterBlobs(m, all, []digest.Digest{manifest})); err == nil {
			whole = append(whole, manifest)
		}
	}
	if len(whole) == 0 {
		return nil, err
	}
	return subsetOf(rec.Held, m, all, whole), nil
}

// DeleteRecord removes the record of an image that was held.
func (s *Seeder) DeleteRecord(hold *LocalImage) error {
	if hold.Subset == nil {
		return s.deps.Store.DeleteHeld(hold.Record.Infohash)
	}
	return deleteKeys(s.deps.Store.Storage(), []string{subsetKey + hold.Record.Infohash})
}
