package fetch

import (
	"context"
	"log/slog"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/author/registrykeeper"
	"github.com/dockchains/dockchain/node/author/remotesearch"
	"github.com/dockchains/dockchain/node/release/delta"
	"github.com/dockchains/dockchain/node/release/documents"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/hosts"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/reputation"
)

// FetcherDeps are the dependencies of [Fetcher].
type FetcherDeps struct {
	Me          *identity.Author
	Store       *store.Store
	Blobs       *blobs.Store
	Ledger      *ledger.Ledger
	Reputation  *reputation.Book
	Net         peers.Network
	Swarm       seed.Swarm
	Seeker      peers.Seeker
	Pause       peers.Pause
	Engine      Engine              // loads images into Docker; nil without a Docker Engine
	Exporters   map[string]Exporter // write images to files; keyed by transport name, such as "oci"
	Peers       *peers.Peers
	Hosts       *hosts.Service          // may be nil
	Keepers     *registrykeeper.Keepers // may be nil
	Transfers   *transfers.Transfers
	Validator   *authorlog.Validator
	Blocks      *authorlog.Blocks
	Catalog     *authorlog.Catalog
	Quotas      *authorlog.Quotas
	Forks       *authorlog.Forks
	Syncer      *authorlog.Syncer
	Remote      *remotesearch.Client // knows the heads that index nodes have proven; may be nil
	Witnesses   *authorlog.Witnesses
	Inventory   *seed.Inventory
	Content     *seed.Content
	Gates       *seed.Gates
	LocalImages *seed.LocalImages
	Tars        *seed.Tars
	Seeder      *seed.Seeder
	Updater     *delta.Updater
	Documents   *documents.Service

	// PinnedAs returns the images that the user has pinned as AUTHOR-ID/REPO:TAG.
	PinnedAs func(tag string) []digest.Digest
	// AwaitDownload counts bytes that came by HTTPS, and waits until the rate limits allow more. It is nil offline.
	AwaitDownload func(ctx context.Context, bytes int)
	LayerOpener   LayerOpener // passes on layers that do not fit; nil if the node is offline
}

// A Fetcher finds signed releases, downloads their images and verifies them against what the author signed.
type Fetcher struct {
	deps         FetcherDeps
	log          *slog.Logger
	deliveries   *transfers.Tasks[*delivery]
	previewTasks *transfers.Tasks[*previewTask]
	previews     previews
}

// NewFetcher returns a Fetcher. Call [Fetcher.Stop] to end its background downloads.
func NewFetcher(deps FetcherDeps, log *slog.Logger) *Fetcher {
	return &Fetcher{
		deps:         deps,
		log:          log,
		deliveries:   transfers.NewTasks[*delivery](maxDeliveries, deps.Transfers.PullConfig.Linger),
		previews:     previews{byKey: lru.New[string, *preview](maxPreviews)},
		previewTasks: transfers.NewTasks[*previewTask](maxDeliveries, deps.Transfers.PullConfig.Linger),
	}
}

// Stop cancels the downloads that registry clients started.
func (f *Fetcher) Stop() {
	f.previewTasks.StopAll()
	f.deliveries.StopAll()
}
