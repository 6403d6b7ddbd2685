package authorlog

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/identity"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/reputation"
)

// SyncerDeps are the dependencies of [Syncer].
type SyncerDeps struct {
	Me         *identity.Author
	Store      *store.Store
	Ledger     *ledger.Ledger
	Reputation *reputation.Book
	Net        peers.Network // the peer-to-peer network; nil if the node is offline
	Peers      *peers.Peers
	Transfers  *transfers.Transfers
	Validator  *Validator
	Catalog    *Catalog
	Quotas     *Quotas
	Forks      *Forks
	CopyFinder *CopyFinder
}

// Syncer replicates other authors' logs, by gossip and by comparing logs with peers.
type Syncer struct {
	deps      SyncerDeps
	log       *slog.Logger
	catchUps  *fairQueue   // jobs that fetch one log
	compares  *fairQueue   // jobs that reconcile all logs with a peer
	delayed   atomic.Int64 // number of log fetches that wait for a retry
	compared  comparedHeads
	refreshes *cache.LRU[ledger.AuthorID, refreshState]
}

// NewSyncer returns a Syncer with empty queues.
func NewSyncer(deps SyncerDeps, log *slog.Logger) *Syncer {
	return &Syncer{
		deps:      deps,
		log:       log,
		catchUps:  newFairQueue(catchUpsPerPeer, catchUpWorkers/2, maxQueuedPeers),
		compares:  newFairQueue(comparesPerPeer, 1, maxQueuedPeers),
		compared:  newComparedHeads(),
		refreshes: cache.New[ledger.AuthorID, refreshState](maxRefreshStates),
	}
}

// Run processes sync jobs and periodically reconciles logs with peers, until ctx is done.
func (syncer *Syncer) Run(ctx context.Context) {
	var wg sync.WaitGroup
	wg.Go(func() { syncer.compareLoop(ctx) })
	wg.Go(func() { syncer.runWorkers(ctx, syncer.catchUps, catchUpWorkers) })
	wg.Go(func() { syncer.runWorkers(ctx, syncer.compares, compareWorkers) })
	wg.Wait()
}
