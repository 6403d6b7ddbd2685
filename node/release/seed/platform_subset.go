package seed

import (
	"context"
	"fmt"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// PlatformSubset describes an image that is stored for only some platforms. All manifests and configs are stored, so
// that clients can see every platform, but only the layers of the listed ones.
type PlatformSubset struct {
	FullMap           image.TorrentMap // the signed list of all the image's blobs, stored here or not
	Platforms         []string
	platformManifests []PlatformManifest
	manifests         []digest.Digest
}

// subsetKey is the key prefix of subsetRecords in store.Storage; the infohash follows it.
const subsetKey = "part/"

// subsetRecord is the database record of a partially stored image. It is written in one step after the blobs, so a
// crash leaves only files that the next fetch reuses.
type subsetRecord struct {
	Held      store.Held      `json:"held"`
	Manifests []digest.Digest `json:"manifests"` // the manifests whose layers are all stored
}

func decodeSubset(b []byte) (rec subsetRecord, err error) {
	if err := peers.DecodeStrict(b, &rec); err != nil {
		return rec, err
	}
	if len(rec.Manifests) == 0 || len(rec.Manifests) > image.MaxBlobs {
		return rec, fmt.Errorf("%w: %d manifests", api.ErrMalformed, len(rec.Manifests))
	}
	for _, d := range append([]digest.Digest{rec.Held.Map, rec.Held.Root.Digest}, rec.Manifests...) {
		if err := image.CheckDigest(d); err != nil {
			return rec, err
		}
	}
	_, err = metainfo.ParseInfohash(rec.Held.Infohash)
	return rec, err
}

// subsetOf returns the image rec with only those blobs of m that the given platform manifests need. all describes
// every platform of the image. The result is marked as partial even if manifests includes every platform.
func subsetOf(rec store.Held, m image.TorrentMap, all []PlatformManifest, manifests []digest.Digest) *LocalImage {
	p := &PlatformSubset{FullMap: m, platformManifests: all, manifests: manifests}
	hold := &LocalImage{Record: rec, Map: m, Subset: p}
	hold.Map.Blobs, hold.Map.Size = filterBlobs(m, all, manifests), 0
	for _, b := range hold.Map.Blobs {
		hold.Map.Size += b.Size
	}
	for _, b := range all {
		if !slices.Contains(manifests, b.Manifest) {
			continue
		}
		for _, name := range b.Platforms {
			if !slices.Contains(p.Platforms, name) {
				p.Platforms = append(p.Platforms, name)
			}
		}
	}
	return hold
}

// SignedMap returns the full torrent map that the author signed, even if the image is only partially stored.
func (li *LocalImage) SignedMap() image.TorrentMap {
	if li.Subset != nil {
		return li.Subset.FullMap
	}
	return li.Map
}

// HasManifest reports whether the layers of one of the image's manifests are stored.
func (li *LocalImage) HasManifest(manifest digest.Digest) bool {
	return li.Subset == nil || slices.Contains(li.Subset.manifests, manifest)
}

// FillLocalStatus sets f.Local if image ih is complete, or f.LocalPlatforms if it is partially stored. Otherwise it
// sets f.NoHolder from what the node remembers. It sends no request.
func (li *LocalImages) FillLocalStatus(ih metainfo.Infohash, f *api.Found) {
	hold, ok := li.deps.Inventory.Get(ih)
	f.NoHolder = !ok && li.availability.isUnanswered(ih)
	if f.Local = ok && hold.Subset == nil; ok && hold.Subset != nil {
		f.LocalPlatforms = hold.Subset.Platforms
	}
}

// HasPlatform reports whether image ih is stored for platform, matching the platform as a fetch would.
func (li *LocalImages) HasPlatform(ctx context.Context, ih metainfo.Infohash, platform string) bool {
	hold, ok := li.deps.Inventory.Get(ih)
	if !ok || hold.Subset == nil {
		return ok
	}
	pick, err := PickPlatform(platform)
	if err != nil || pick == nil {
		return false
	}
	d, err := pick(ctx, RootOf(hold.Map), li.deps.Content.ReadDocument)
	return err == nil && hold.HasManifest(d)
}

// IsSubsetIntact reports whether a partially stored image still has all its recorded blobs. If not, it must be fetched
// again.
func (li *LocalImages) IsSubsetIntact(ctx context.Context, ih metainfo.Infohash) bool {
	hold, ok := li.deps.Inventory.Get(ih)
	if !ok {
		return false
	}
	li.verifySuspects(ctx, hold.Map.Blobs)
	return li.deps.Content.CheckBlobsExist(hold.Map.Blobs) == nil
}

// registerPlatform records, in memory and in the database, that the platform with the given manifest is stored. m is
// the verified image's blob list, and the slice all describes every platform. The caller must have stored the
// platform's blobs and torrents, and must hold a lease that protects them from garbage collection.
func (li *LocalImages) registerPlatform(
	m image.TorrentMap, mapDigest digest.Digest, all []PlatformManifest, manifest digest.Digest,
) (*LocalImage, error) {
	li.subsetMu.Lock()
	defer li.subsetMu.Unlock()
	ih, err := metainfo.ParseInfohash(m.Infohash)
	if err != nil {
		return nil, err
	}
	manifests := []digest.Digest{manifest}
	if old, here := li.deps.Inventory.Get(ih); here {
		if old.HasManifest(manifest) {
			li.UseLocal(ih)
			return old, nil
		}
		// The infohash of a partial image is unverified. Another map may add unproven blobs to the same manifests.
		if old.Record.Map == mapDigest {
			manifests = append(manifests, old.Subset.manifests...)
		}
	}
	rec := store.Held{Infohash: m.Infohash, Root: RootOf(m), Map: mapDigest, Size: m.Size, Added: li.deps.Clock.Now().UTC()}
	hold := subsetOf(rec, m, all, manifests)
	b := peers.Encode(subsetRecord{Held: rec, Manifests: manifests})
	if err := li.deps.Store.Storage().Update(func(tx kv.Txn) error { return tx.Set(subsetKey+m.Infohash, b) }); err != nil {
		return nil, fmt.Errorf("recording a part of the image: %w", api.SpaceError(err))
	}
	li.deps.Inventory.Add(ih, hold)
	li.UseLocal(ih)
	li.clearRemoved(m.Infohash)
	return hold, nil
}

// localSubset returns the partially stored image ih if it has all blobs that manifest needs. It reports false if any
// were lost, so that they are fetched again.
func (li *LocalImages) localSubset(ctx context.Context, ih metainfo.Infohash, manifest digest.Digest) (*LocalImage, bool) {
	hold, ok := li.deps.Inventory.Get(ih)
	if !ok || hold.Subset == nil || !hold.HasManifest(manifest) {
		return nil, false
	}
	li.UseLocal(ih)
	needed := filterBlobs(hold.Subset.FullMap, hold.Subset.platformManifests, []digest.Digest{manifest})
	li.verifySuspects(ctx, needed)
	if err := li.deps.Content.CheckBlobsExist(needed); err != nil {
		li.log.Warn("a part of an image was lost", "infohash", ih, "err", err)
		return nil, false
	}
	return hold, true
}

// loadSubsets adds the partially stored images to the inventory at startup. It skips platforms with missing files,
// which can be fetched again.
func (li *LocalImages) loadSubsets() error {
	var stale []string
	err := li.deps.Store.Storage().View(func(tx kv.Txn) error {
		for key, b := range tx.Each(subsetKey, "") {
			if err := li.loadSubset(b); err != nil {
				li.log.Warn("files are missing from an image that is partly here", "infohash", key, "err", err)
				stale = append(stale, subsetKey+key)
			}
		}
		return tx.Err()
	})
	if err != nil {
		return err
	}
	return DeleteKeys(li.deps.Store.Storage(), stale)
}

func (li *LocalImages) loadSubset(b []byte) error {
	rec, err := decodeSubset(b)
	if err != nil {
		return err
	}
	hold, err := li.readSubset(rec)
	if err != nil {
		return err
	}
	ih, err := metainfo.ParseInfohash(rec.Held.Infohash)
	if err != nil {
		return err
	}
	li.deps.Inventory.Add(ih, hold) // no effect if the image is complete and a crash left this record behind
	if at := li.LastAccess(rec.Held.Root.Digest, rec.Held.Added); at.After(rec.Held.Added) {
		li.deps.Inventory.Use(ih, at)
	}
	return nil
}

// readSubset returns the image of rec, limited to the platforms whose blobs are all still on disk.
func (li *LocalImages) readSubset(rec subsetRecord) (*LocalImage, error) {
	m, err := li.deps.Content.ReadMap(rec.Held.Map)
	if err != nil {
		return nil, fmt.Errorf("reading its torrent map: %w", err)
	}
	all, err := PlatformManifests(context.Background(), RootOf(m), li.deps.Content.ReadDocument)
	if err != nil {
		return nil, err
	}
	var whole []digest.Digest
	for _, manifest := range rec.Manifests {
		if err = li.deps.Content.CheckBlobsExist(filterBlobs(m, all, []digest.Digest{manifest})); err == nil {
			whole = append(whole, manifest)
		}
	}
	if len(whole) == 0 {
		return nil, err
	}
	return subsetOf(rec.Held, m, all, whole), nil
}

// DeleteRecord deletes the database record of a local image.
func (li *LocalImages) DeleteRecord(hold *LocalImage) error {
	if hold.Subset == nil {
		return li.deps.Store.DeleteHeld(hold.Record.Infohash)
	}
	return DeleteKeys(li.deps.Store.Storage(), []string{subsetKey + hold.Record.Infohash})
}
