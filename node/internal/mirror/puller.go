package mirror

import (
	"log/slog"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/contentstore"
	"github.com/dockchains/dockchain/node/internal/identity"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/store"
)

// PullerDeps are the dependencies of [Puller].
type PullerDeps struct {
	Me           *identity.Author
	Store        *store.Store
	Blobs        *blobs.Store
	Layers       *contentstore.Overlay // Blobs, and the cached layers that only containerd stores
	Ledger       *ledger.Ledger
	Index        *index.Index
	Clock        clock.Source
	Net          peers.Network // the peer-to-peer network; nil if the node is offline
	Swarm        images.Swarm  // transfers images between peers; nil if the node is offline
	Pause        peers.Pause
	Upstream     Upstream // client for third-party registries; nil if they are not used
	Peers        *peers.Peers
	Transfers    *transfers.Transfers
	Catalog      *authorlog.Catalog
	Seeder       *images.Seeder
	Fetcher      *images.Fetcher
	Grants       *Grants
	Site         *Site
	HolderFinder *HolderFinder
	Access       *access.Checker // nil if every client may read everything in the cache
	Restricted   *access.Repositories
}

// A Puller is the pull-through cache for other registries. It takes layers from peers where it can, and downloads
// each only once however many clients ask.
type Puller struct {
	deps             PullerDeps
	tags             *Tags
	log              *slog.Logger
	layers           *transfers.Tasks[*layerDownload]
	registryRates    *cache.LRU[string, rateSample] // measured speed by registry, if it did not beat a nearby node
	slowSwarms       transfers.Cooldown             // repositories whose peers were slower than the registry
	stalledHosts     transfers.Cooldown             // registries that stayed silent while peers served a manifest
	available        availabilityCache
	heads            headCache
	probes           visibilityProbes
	upstreamStats    upstreamStats
	visibilityChecks *transfers.Tasks[*Visibility] // running checks of whether an image is public
	probedLayers     *cache.LRU[string, struct{}]  // private layers that the registry let this node read
	proven           *cache.LRU[string, struct{}]  // HOST/REPO@DIGEST of blobs that the repository has
	blobPermits      *cache.LRU[digest.Digest, blobPermit]
	arrivals         chan image.Descriptor
}

// NewPuller returns a Puller. Call [Puller.Stop] to end its background downloads.
func NewPuller(deps PullerDeps, log *slog.Logger) *Puller {
	p := &Puller{
		deps:             deps,
		log:              log,
		layers:           transfers.NewTasks[*layerDownload](maxLayers, deps.Transfers.PullConfig.Linger),
		visibilityChecks: transfers.NewTasks[*Visibility](maxVisibilityChecks, visibilityCheckTimeout),
		available:        availabilityCache{at: cache.New[digest.Digest, time.Time](maxAvailableImages)},
		probes:           visibilityProbes{lastProbe: cache.New[string, time.Time](maxVisibilityProbes)},
		registryRates:    cache.New[string, rateSample](maxRegistryRates),
		probedLayers:     cache.New[string, struct{}](maxPermits),
		proven:           cache.New[string, struct{}](maxProven),
		blobPermits:      cache.New[digest.Digest, blobPermit](maxPermits),
		arrivals:         make(chan image.Descriptor, maxArrivals),
	}
	p.tags = newTags(TagsDeps{
		Blobs:      deps.Blobs,
		Clock:      deps.Clock,
		Net:        deps.Net,
		Transfers:  deps.Transfers,
		Catalog:    deps.Catalog,
		Site:       deps.Site,
		Documents:  p,
		Registries: deps.Upstream,
		Records:    deps.Store.Upstream(),
		Restricted: deps.Restricted,
	}, log)
	return p
}

// Tags returns the Puller's tag resolver.
func (p *Puller) Tags() *Tags { return p.tags }

// Stop cancels all downloads, and all background checks of whether an image is public.
func (p *Puller) Stop() {
	p.visibilityChecks.StopAll()
	p.layers.StopAll()
}
