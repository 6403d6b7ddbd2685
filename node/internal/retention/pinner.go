package retention

import (
	"context"
	"log/slog"
	"sync"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/mirror"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/pull"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/reputation"
)

// PinnerDeps are the dependencies of [Pinner].
type PinnerDeps struct {
	Store      *store.Store
	Blobs      *blobs.Store
	Ledger     *ledger.Ledger
	Reputation *reputation.Book
	Clock      clock.Source
	Net        peers.Network // nil offline
	Swarm      images.Swarm  // nil offline
	Pause      peers.Pause
	Peers      *peers.Peers
	Catalog    *authorlog.Catalog
	Syncer     *authorlog.Syncer
	Seeder     *images.Seeder
	Fetcher    *images.Fetcher
	Puller     *mirror.Puller
	Tags       *mirror.Tags
	PinState   *PinState
	Loads      *Loads
	Pulls      *pull.Service
}

// Pinner keeps what is pinned.
type Pinner struct {
	deps PinnerDeps
	log  *slog.Logger
}

// NewPinner returns a Pinner, and loads the images that this node holds for peers.
func NewPinner(deps PinnerDeps, log *slog.Logger) (*Pinner, error) {
	k := &Pinner{deps: deps, log: log}
	return k, k.loadReplicas()
}

// Run holds what others ask for, and follows tags of other registries, until ctx ends.
func (k *Pinner) Run(ctx context.Context) {
	var wg sync.WaitGroup
	wg.Go(func() { k.acceptReplicas(ctx) })
	wg.Go(func() { k.pollTags(ctx) })
	wg.Wait()
}
