package retention

import (
	"context"
	"log/slog"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/memo"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/cache/listing"
	"github.com/dockchains/dockchain/node/release/publish"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/store/contentstore"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
)

// CollectorDeps are the dependencies of [Collector].
type CollectorDeps struct {
	Me            ledger.AuthorID
	Store         imageRecords
	Upstream      kv.Bucket // tags and images of other registries
	Blobs         *blobs.Store
	Layers        *contentstore.Overlay // Blobs, and the cached layers that only containerd stores
	Clock         clock.Source
	Net           peers.Network
	Swarm         seed.Swarm
	LocalRegistry Shelf    // nil without a local registry
	MustKeep      KeepList // files that must stay although no record needs them; may be nil
	Clients       activePulls
	Names         usedNames // the image names that count as in use on this node; may be nil
	Reads         *transfers.ReadLog
	Validator     validator
	Blocks        *authorlog.Blocks
	Catalog       catalog
	Shares        shareIndex
	Content       collectorContent
	LocalImages   collectorImages
	Tars          collectorTars
	Seeder        collectorSeeder
	Inventory     *seed.Inventory
	Documents     attachmentIndex
	Publisher     proposalLister
	Pulled        pulledIndex
	Puller        upstreamCache
	Cache         *listing.Cache
	Version       func() memo.Version // of the records, the logs and the trust file
	CacheJobs     CacheJobs           // the background downloads of the pull-through cache; may be nil
	Sharer        ownShares
	Approver      *trustpolicy.Approver
	PinState      *PinState
	Fetches       *Fetches
	Pinner        *Pinner
	Donor         donatedSpace
}

// imageRecords is the part of [store.Store] that records local images and their torrents.
type imageRecords interface {
	AllHeld() ([]store.Held, error)
	DeleteHeld(infohash string) error
	ReleasesOf(infohash string) ([]store.ReleaseAt, error)
	AllTorrents() ([]store.Torrent, error)
	DeleteTorrents(...store.Torrent) error
}

// An attachmentIndex lists the READMEs and other documents of images. [documents.Service] implements it.
type attachmentIndex interface {
	Referenced(isKept func(image digest.Digest) bool) (map[digest.Digest][]digest.Digest, error)
}

// A proposalLister lists releases that await signatures. [publish.Publisher] implements it.
type proposalLister interface {
	Proposed() ([]publish.ProposedRelease, error)
}

// A pulledIndex indexes the records of cached images. [pulled.Index] implements it.
type pulledIndex interface {
	Forget(name string, root digest.Digest)
}

// ownShares tracks the images of other registries that the user shares.
type ownShares interface {
	IsShared(infohash string) bool
	SharedAs(infohash string) ([]string, error)
	Unshare(ctx context.Context, name string) error
}

// Collector is the garbage collector. It deletes unused files, evicts images when space is short, and lists, removes
// and blocks images for the user.
type Collector struct {
	deps       CollectorDeps
	log        *slog.Logger
	disk       *diskState
	duplicates *deduplicator
	reclaim    blobs.MakeRoom

	// useMu is held from draining deps.Reads until those reads are in the images' access times. Otherwise a concurrent
	// caller could find a read in neither place.
	useMu sync.Mutex
}

// NewCollector returns a Collector. It sets the limits of deps.Blobs, which then calls it to reclaim space.
func NewCollector(deps CollectorDeps, log *slog.Logger) *Collector {
	gc := &Collector{deps: deps, log: log, disk: newDiskState()}
	gc.duplicates = &deduplicator{gc: gc, dropper: contentstore.NewDropper(deps.Layers), kept: map[digest.Digest]bool{}}
	gc.reclaim = gc.reclaimer(false)
	deps.Blobs.SetLimits(deps.PinState.Cfg.Limits(deps.Blobs.Usage().Disk), gc.reclaim)
	deps.Blobs.SetCacheEviction(gc.reclaimer(true))
	return gc
}

// RunOnline keeps pinned images replicated, drops layers that containerd also stores, and runs the cache's background
// downloads, until ctx is done. An offline node does not call it.
func (gc *Collector) RunOnline(ctx context.Context) {
	var wg sync.WaitGroup
	if gc.deps.Layers.IsEnabled() {
		wg.Go(func() { gc.duplicates.run(ctx) })
	}
	wg.Go(func() { gc.runReplication(ctx) })
	if gc.deps.CacheJobs != nil {
		wg.Go(func() { gc.runCacheJobs(ctx) })
	}
	wg.Wait()
}
