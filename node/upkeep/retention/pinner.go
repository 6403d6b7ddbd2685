package retention

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/cache/listing"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/release/gateway"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/store/contentstore"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/reputation"
)

// PinnerDeps are the dependencies of [Pinner].
type PinnerDeps struct {
	Me          ledger.AuthorID
	Store       digestIndex
	Records     kv.Bucket
	Upstream    kv.Bucket // tags and images of other registries
	Blobs       *blobs.Store
	Layers      *contentstore.Overlay // Blobs, and the cached layers that only containerd stores
	Ledger      *ledger.Ledger
	Reputation  *reputation.Book
	Clock       clock.Source
	Net         peers.Network
	Swarm       seed.Swarm
	Pause       peers.Pause
	Peers       peerScorer
	Catalog     catalog
	Shares      shareIndex
	Syncer      *authorlog.Syncer
	Content     blobReader
	LocalImages pinnerImages
	Seeder      pinnerSeeder
	Inventory   *seed.Inventory
	Documents   documentFetcher
	Fetcher     releaseFinder
	Puller      upstreamCache
	Cache       *listing.Cache
	Tags        tagResolver
	PinState    *PinState
	Loads       *Loads
	Pulls       pullService
	Metadata    metadataKeeper // may be nil
	Keeper      func() peer.ID // returns the user's keeper, or ""; may be nil
	Domains     domainHistory  // may be nil
	Gateway     gateway.Patterns
	HasCIKey    bool
	// InRegistry returns a function that reports whether a registry keeps the user's release. It may be nil.
	InRegistry func() func(entry uint64, image digest.Digest) bool
	// Revocations returns a counter that increases with every event that may have made a valid release invalid.
	Revocations func() int
}

// A metadataKeeper stores the signatures and other manifests of a pin. [completion.MetadataKeeper] implements it.
type metadataKeeper interface {
	Renew(ctx context.Context, name string, root digest.Digest)
	NeedsSignatures(name string, root digest.Digest) bool
}

// A domainHistory remembers whom a domain has named. [claims.Resolver] implements it.
type domainHistory interface {
	LastAuthorOf(domain string) ledger.AuthorID
}

// A digestIndex finds the releases of an image. [store.Store] implements it.
type digestIndex interface {
	ReleasesOf(infohash string) ([]store.ReleaseAt, error)
}

// A releaseFinder finds a release without downloading it. [fetch.Fetcher] implements it.
type releaseFinder interface {
	Find(context.Context, authorlog.Target) (*fetch.Candidate, error)
}

// A documentFetcher downloads the README of an image, if it is missing. [documents.Service] implements it.
type documentFetcher interface {
	Prefetch(author ledger.AuthorID, image digest.Digest, infohash string) (wait func())
}

// A tagResolver resolves tags of other registries. [tags.Resolver] implements it.
type tagResolver interface {
	Recent(ctx context.Context, ref upstream.Ref, maxAge time.Duration) (pulled.TagRecord, error)
	Cached(upstream.Ref) (pulled.TagRecord, bool)
}

// A peerScorer reads and lowers the reputation of peers. [peers.Peers] implements it.
type peerScorer interface {
	PeerScore(peer.ID) float64
	Penalize(peer.ID, reputation.Event)
}

// Pinner pins images, follows repositories and tags, counts the holders of images and keeps replicas for peers.
type Pinner struct {
	deps     PinnerDeps
	log      *slog.Logger
	replicas replicaState
	copies   copyState
	atKeeper keeperAnswers
	releases releaseCache
	uploads  uploadList
	damaged  sync.Map // the infohashes of wanted images that have lost files

	references *lru.LRU[digest.Digest, references] // by the digest of a manifest or index

	wantedMu      sync.Mutex         // held during updateWanted, so that an older result never replaces a newer one
	wantedChanged chan struct{}      // wakes the loop that runs the checks
	wantedAdded   chan []wantedImage // passes the wanted images of an upload to that loop
}

// NewPinner returns a Pinner, and loads the images that this node holds for peers.
func NewPinner(deps PinnerDeps, log *slog.Logger) (*Pinner, error) {
	pn := &Pinner{
		deps: deps,
		log:  log,
		releases: releaseCache{
			ledger:      deps.Ledger,
			ttl:         deps.PinState.Cfg.CheckEvery,
			revocations: deps.Revocations,
			logs:        map[ledger.AuthorID]cachedLog{},
		},
		references:    lru.New[digest.Digest, references](maxRememberedManifests),
		wantedChanged: make(chan struct{}, 1),
		wantedAdded:   make(chan []wantedImage, maxUncheckedUploads),
	}
	return pn, errors.Join(pn.loadReplicas(), pn.loadCopies())
}

// Run polls followed tags of other registries until ctx is done.
func (pn *Pinner) Run(ctx context.Context) { pn.pollTags(ctx) }
