package images

import (
	"context"
	"log/slog"
	"sync"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/identity"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/store"
)

// PublisherDeps are the dependencies of [Publisher].
type PublisherDeps struct {
	Me        *identity.Author
	Store     *store.Store
	Blobs     *blobs.Store
	Ledger    *ledger.Ledger
	Clock     clock.Source
	Pushed    Pushed              // nil without a local registry
	Importers map[string]Importer // by transport name
	Blocks    *authorlog.Blocks
	Catalog   *authorlog.Catalog
	Signer    *authorlog.Signer
	Seeder    *Seeder
	Updater   *Updater
	Documents *Documents
}

// A Publisher imports an image, derives its torrents, and signs and announces its release.
type Publisher struct {
	deps PublisherDeps
	log  *slog.Logger
	// referrersMu is held from reading what refers to an image until it is released: lists
	// follow one another, and what is pushed meanwhile finds the image released.
	referrersMu sync.Mutex
}

// NewPublisher returns a Publisher.
func NewPublisher(deps PublisherDeps, log *slog.Logger) *Publisher {
	return &Publisher{deps: deps, log: log}
}

// Import reads an image into the blob store, from a source as in a PublishRequest. Only a lease keeps it there.
func (p *Publisher) Import(ctx context.Context, source string, insecure bool, report func(transfers.Progress)) (image.Descriptor, error) {
	return p.importImage(ctx, PublishRequest{Source: source, Insecure: insecure}, report)
}
