package seed

import (
	"fmt"
	"log/slog"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// LocalImagesDeps are the dependencies of [LocalImages].
type LocalImagesDeps struct {
	Store     *store.Store
	Blobs     *blobs.Store
	Clock     clock.Source
	Inventory *Inventory
	Content   *Content
	Gates     *Gates
}

// LocalImages keeps the records of the stored images: their names, platforms, last uses and removals.
type LocalImages struct {
	deps         LocalImagesDeps
	log          *slog.Logger
	availability availability
	accessTimes  accessTimes
	suspects     suspectBlobs
	subsetMu     sync.Mutex // serializes adding platforms to partially stored images
}

// OpenLocalImages reads the records, and fills deps.Inventory from them.
func OpenLocalImages(deps LocalImagesDeps, log *slog.Logger) (*LocalImages, error) {
	li := &LocalImages{deps: deps, log: log, availability: newAvailability()}
	if err := li.loadInventory(); err != nil {
		return nil, fmt.Errorf("loading the list of local images: %w", err)
	}
	return li, nil
}

// loadInventory fills the in-memory index of stored images from the database at startup. It skips, with a warning,
// images whose blob list or blobs are missing. They can be fetched again.
func (li *LocalImages) loadInventory() error {
	records, err := li.deps.Store.AllHeld()
	if err != nil {
		return err
	}
	for _, rec := range records {
		hold, ih, err := li.deps.Content.ReadLocalImage(rec)
		if err != nil {
			li.log.Warn("an image is incomplete on the disk", "digest", rec.Root.Digest, "err", err)
			li.deps.Inventory.SetLost(ih, true)
			continue
		}
		li.deps.Inventory.Add(ih, hold)
		if at := li.LastAccess(rec.Root.Digest, rec.Added); at.After(rec.Added) {
			li.deps.Inventory.Use(ih, at)
		}
	}
	if err := li.loadSubsets(); err != nil {
		return err
	}
	return li.loadParentIndexes()
}

// UseLocal records a use of image ih, and returns the image if it is stored completely.
func (li *LocalImages) UseLocal(ih metainfo.Infohash) (*LocalImage, bool) {
	held, ok := li.deps.Inventory.Use(ih, li.deps.Clock.Now())
	if part, here := li.deps.Inventory.Get(ih); here {
		li.Touch(part.Map.Image.Digest)
	}
	return held, ok
}

// RecordOf returns the database record of the image that m describes, as stored now. mapDigest is m's digest.
func (li *LocalImages) RecordOf(m image.TorrentMap, mapDigest digest.Digest) store.Held {
	return store.Held{Infohash: m.Infohash, Root: RootOf(m), Map: mapDigest, Size: m.Size, Added: li.deps.Clock.Now().UTC()}
}
