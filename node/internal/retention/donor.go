package retention

import (
	"context"
	"log/slog"
	"sync"

	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/pull"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/internal/trustpolicy"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// DonorDeps are the dependencies of [Donor].
type DonorDeps struct {
	Store     *store.Store
	Blobs     *blobs.Store
	Clock     clock.Source
	Net       peers.Network // nil offline
	Pause     peers.Pause
	Transfers *transfers.Transfers
	Validator *authorlog.Validator
	Catalog   *authorlog.Catalog
	Seeder    *images.Seeder
	Approver  *trustpolicy.Approver
	PinState  *PinState
	Pinner    *Pinner
	Pulls     *pull.Service
}

// Donor is what is lent.
type Donor struct {
	deps      DonorDeps
	log       *slog.Logger
	mu        sync.Mutex
	donations map[metainfo.Infohash]donation
}

// NewDonor reads back what is held.
func NewDonor(deps DonorDeps, log *slog.Logger) (*Donor, error) {
	x := &Donor{deps: deps, log: log, donations: map[metainfo.Infohash]donation{}}
	return x, x.load()
}

// Run fills the room until ctx ends, or empties it where none is lent any more.
func (l *Donor) Run(ctx context.Context) {
	for {
		l.prune(ctx)
		if l.capacity() <= 0 || !l.awaitRound(ctx) {
			return
		}
		l.fill(ctx)
	}
}

func (l *Donor) capacity() int64 { return l.deps.PinState.Cfg.ShareRoom }
