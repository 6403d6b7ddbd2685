package mirror

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/cache/relay"
	"github.com/dockchains/dockchain/node/cache/seeders"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/delta"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/store/contentstore"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/blobfetch"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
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
	Net          peers.Network
	Swarm        seed.Swarm
	Pause        peers.Pause
	Registries   access.Registries // client for third-party registries; nil if they are not used
	Peers        *peers.Peers
	Transfers    *transfers.Transfers
	Catalog      *authorlog.Catalog
	Content      imageContent
	Gates        releaseGates
	Fetcher      *fetch.Fetcher
	Updater      *delta.Updater
	Pulled       *pulled.Index
	Site         *site.Site
	HolderFinder *seeders.Finder
	Client       *Client
	Answers      *tags.Answers
	Tags         *tags.Resolver
	Waivers      *tags.Waivers
	Restricted   *access.Repositories
	RelaysLogins bool // clients can bring their own logins
	ServesOthers bool // guests or machines without a node pull from the cache
	// Scale is for simulations. If it is above 1, the sizes and rates of the download policy are divided by it.
	Scale int64
}

// These interfaces are the parts of package seed that a Puller uses, to store and read manifests, and to look up the
// origins of released blobs.
type (
	imageContent interface {
		CacheDocument(ctx context.Context, d digest.Digest, b []byte) error
		FlushDocument(ctx context.Context, d digest.Digest) error
		HasDocument(d image.Descriptor) bool
		InOverflow(d digest.Digest) bool
		OpenDocument(
			ctx context.Context, gate *access.Gate, who access.Requester, repository string, d digest.Digest,
		) (transfers.Content, error)
		ReadBlob(d digest.Digest, limit int64) ([]byte, error)
		ReadDocument(ctx context.Context, d image.Descriptor) ([]byte, error)
	}
	releaseGates interface {
		Origins(ctx context.Context, _ string, d digest.Digest) []access.Origin
	}
)

// A Puller is the pull-through cache for other registries. It takes layers from peers where it can, and downloads
// each only once however many clients ask.
type Puller struct {
	deps          PullerDeps
	log           *slog.Logger
	layers        *transfers.Tasks[*layerDownload]
	policy        blobfetch.Policy
	connections   *blobfetch.Pool
	windows       relay.Budget
	laterParts    partCounter
	checksums     *checksumCache
	slowSwarms    transfers.Cooldown // repositories whose peers were slower than the registry
	available     availabilityCache
	heads         headCache
	upstreamStats upstreamStats
	probedLayers  *lru.LRU[string, struct{}] // private layers that the registry let this node read
	probes        *transfers.Tasks[*layerProbe]
	arrivals      chan image.Descriptor
	documentLocks transfers.KeyedMutex
	accepted      *lru.LRU[string, acceptance] // the manifests that CheckRepository has lately accepted

	gate         *access.Gate
	origins      *access.Origins
	proofs       *transfers.Tasks[any]
	unchecked    atomic.Pointer[[]string]
	failedProofs *lru.LRU[string, time.Time] // by blob and identity
	checkPauses  checkPauses                 // only Run uses it
	hasUnchecked chan struct{}               // starts a round of Run early
	skipsChecks  atomic.Bool                 // the last round left the blobs of passed-on mirrors unchecked

	recheckWaits   waitBudgets
	failedRechecks transfers.Cooldown                 // by registry
	controls       *lru.LRU[controlKey, upstream.Ref] // the last blob that has passed a recheck
	doubts         *lru.LRU[upstream.Ref, doubt]      // by blob
}

// NewPuller returns a Puller. Call [Puller.Stop] to end its background downloads.
func NewPuller(deps PullerDeps, log *slog.Logger) *Puller {
	perRegistry := 1
	if deps.Registries != nil {
		perRegistry = deps.Registries.MaxConnections()
	}
	defaults := blobfetch.DefaultPolicy()
	policy := defaults.ScaledDown(max(deps.Scale, 1))
	return &Puller{
		deps:         deps,
		log:          log,
		layers:       transfers.NewTasks[*layerDownload](maxLayers, deps.Transfers.PullConfig.Linger),
		available:    availabilityCache{at: lru.New[digest.Digest, time.Time](maxAvailableImages)},
		policy:       policy,
		connections:  blobfetch.NewPool(policy, perRegistry),
		checksums:    newChecksumCache(),
		probedLayers: lru.New[string, struct{}](maxPermits),
		accepted:     lru.New[string, acceptance](maxHints),
		gate:         access.NewGate(deps.Layers, deps.Transfers.Origins.Lookup, deps.Gates.Origins),
		origins:      deps.Transfers.Origins,
		proofs:       transfers.NewTasks[any](maxProofs, proofLinger),
		failedProofs: lru.New[string, time.Time](maxHints),
		checkPauses:  checkPauses{},
		recheckWaits: waitBudgets{byRepository: lru.New[string, *waitBudget](maxHints)},
		controls:     lru.New[controlKey, upstream.Ref](maxHints),
		doubts:       lru.New[upstream.Ref, doubt](maxHints),
		hasUnchecked: make(chan struct{}, 1),
		probes:       transfers.NewTasks[*layerProbe](perRegistry/4, probeLinger), // each holds a connection
		arrivals:     make(chan image.Descriptor, maxArrivals),
	}
}

// Stop cancels all downloads and proofs.
func (p *Puller) Stop() {
	p.proofs.StopAll()
	p.layers.StopAll()
	p.probes.StopAll()
}
