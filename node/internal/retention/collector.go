package retention

import (
	"context"
	"log/slog"
	"sync"

	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/identity"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/mirror"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/internal/trustpolicy"
	"github.com/dockchains/dockchain/node/store"
)

// CollectorDeps are the dependencies of [Collector].
type CollectorDeps struct {
	Me            *identity.Author
	Store         *store.Store
	Blobs         *blobs.Store
	Clock         clock.Source
	Net           peers.Network // nil offline
	Swarm         images.Swarm  // nil offline
	LocalRegistry Shelf         // nil without a local registry
	Transfers     *transfers.Transfers
	Validator     *authorlog.Validator
	Blocks        *authorlog.Blocks
	Catalog       *authorlog.Catalog
	Seeder        *images.Seeder
	Documents     *images.Documents
	Publisher     *images.Publisher
	Grants        *mirror.Grants
	Puller        *mirror.Puller
	Sharer        *mirror.Sharer
	Approver      *trustpolicy.Approver
	PinState      *PinState
	Fetches       *Fetches
	Pinner        *Pinner
	Donor         *Donor
}

// Collector frees the disk.
type Collector struct {
	deps CollectorDeps
	log  *slog.Logger
	disk *diskState
}

// NewCollector bounds the files that are here.
func NewCollector(deps CollectorDeps, log *slog.Logger) *Collector {
	x := &Collector{deps: deps, log: log, disk: newDiskState()}
	deps.Blobs.SetLimits(deps.PinState.Cfg.Limits(deps.Blobs.Usage().Disk), x.reclaim)
	return x
}

// Run collects now and then, and with a network sees to it that others hold what is
// pinned, until ctx ends.
func (collector *Collector) Run(ctx context.Context) {
	var wg sync.WaitGroup
	wg.Go(func() { collector.runGC(ctx) })
	if collector.deps.Net != nil {
		wg.Go(func() { collector.runReplication(ctx) })
	}
	wg.Wait()
}
