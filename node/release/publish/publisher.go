package publish

import (
	"context"
	"log/slog"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/internal/iolock"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/delta"
	"github.com/dockchains/dockchain/node/release/documents"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/release/gateway"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// PublisherDeps are the dependencies of [Publisher].
type PublisherDeps struct {
	Me     *identity.Author
	Store  *store.Store
	Blobs  *blobs.Store
	Ledger *ledger.Ledger
	Clock  clock.Source
	Pushed Pushed // finds pushed signatures and SBOMs; nil without a local registry
	// Gateway matches the repositories that publish on push because this node is a gateway for them. Other repositories
	// have that as a setting, which Pushed reports in Attached.PublishOnPush.
	Gateway gateway.Patterns
	// Unclaimed returns the stored blobs whose database records were lost to damage, so that their origin is unknown.
	// It may be nil.
	Unclaimed   func() (map[digest.Digest]bool, error)
	Importers   map[string]Importer // read images to publish; keyed by transport name, such as "oci"
	Blocks      *authorlog.Blocks
	Catalog     *authorlog.Catalog
	Signer      *signing.Signer
	Inventory   *seed.Inventory
	Content     publisherContent
	Gates       publisherGates
	LocalImages publisherImages
	Tars        publisherTars
	Seeder      publisherSeeder
	Updater     *delta.Updater
	// HoldPatches keeps patches from being made until release is called.
	HoldPatches func() (release func())
	Documents   *documents.Service
	Fetcher     *fetch.Fetcher
	Net         peers.Network
	OnKept      func(metainfo.Infohash) // called for each image that a keeper has confirmed
	Registries  func() TagResolver      // a function, because the cache is built after the Publisher
	// Stage returns once the command that has chosen name has uploaded these images and documents to a registry.
	Stage func(ctx context.Context, name string, maps []image.TorrentMap, documents [][]byte) error
}

// A Publisher imports an image, derives its torrents, and signs and announces its release.
type Publisher struct {
	deps PublisherDeps
	log  *slog.Logger
	// referrersMu is held from reading an image's referrers until the image is released. This orders updates of
	// referrer lists, and ensures that a concurrent referrer push sees the release.
	referrersMu iolock.Lock
	indexes     releasedIndexes
}

// NewPublisher returns a Publisher.
func NewPublisher(deps PublisherDeps, log *slog.Logger) *Publisher {
	return &Publisher{deps: deps, log: log}
}

// Import copies an image into the blob store. source has the syntax of PublishRequest.Source. insecure allows plain
// HTTP and unverified TLS for a registry source. It adds the image to lease.
func (p *Publisher) Import(
	ctx context.Context, lease *blobs.Lease, source string, insecure bool, report func(api.Progress),
) (image.Descriptor, error) {
	return p.importImage(ctx, lease, ImportRequest{PublishRequest: api.PublishRequest{Source: source, Insecure: insecure}}, report)
}

// ImportPlatform copies the image source into the blob store, adds it to lease, and returns the manifest of one
// platform. source has the syntax of PublishRequest.Source.
func (p *Publisher) ImportPlatform(
	ctx context.Context, lease *blobs.Lease, source, platform string, report func(api.Progress),
) (image.Descriptor, error) {
	return p.importImage(ctx, lease, ImportRequest{PublishRequest: api.PublishRequest{Source: source, Platform: platform}}, report)
}
