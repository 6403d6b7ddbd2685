package share

import (
	"log/slog"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/author/authorlog"
	"github.com/dockchains/dockchain/node/internal/author/identity"
	"github.com/dockchains/dockchain/node/internal/author/signing"
	"github.com/dockchains/dockchain/node/internal/cache/mirror"
	"github.com/dockchains/dockchain/node/internal/cache/pulled"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/network/peers"
	"github.com/dockchains/dockchain/node/internal/release/fetch"
	"github.com/dockchains/dockchain/node/internal/release/publish"
	"github.com/dockchains/dockchain/node/internal/release/seed"
	"github.com/dockchains/dockchain/node/internal/storage/contentstore"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/store"
)

// Deps are the dependencies of [Sharer].
type Deps struct {
	Me         *identity.Author
	Store      *store.Store
	Blobs      *blobs.Store
	Layers     *contentstore.Overlay // Blobs, and the cached layers that only containerd stores
	Ledger     *ledger.Ledger
	Clock      clock.Source
	Net        peers.Network     // the peer-to-peer network; nil if the node is offline
	Registries access.Registries // client for third-party registries; nil if they are not used
	Transfers  *transfers.Transfers
	Catalog    *authorlog.Catalog
	Signer     *signing.Signer
	Seeder     *seed.Seeder
	Fetcher    *fetch.Fetcher
	Publisher  *publish.Publisher
	Pulled     *pulled.Index
	Puller     *mirror.Puller
	Client     *mirror.Client
}

// A Sharer makes chosen images of other registries available to everyone: it downloads them, records their tags in
// the author's log and seeds them.
type Sharer struct {
	deps      Deps
	log       *slog.Logger
	nameLocks transfers.KeyedMutex // serializes changes to each shared image name
}

// New returns a Sharer.
func New(deps Deps, log *slog.Logger) *Sharer {
	return &Sharer{deps: deps, log: log}
}
