package authorlog

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"golang.org/x/time/rate"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/author/notices"
	"github.com/dockchains/dockchain/node/author/registrykeeper"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/hosts"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/reputation"
)

// SyncerDeps are the dependencies of [Syncer].
type SyncerDeps struct {
	Me         *identity.Author
	Store      *store.Store
	Ledger     *ledger.Ledger
	Reputation *reputation.Book
	Net        peers.Network
	Peers      *peers.Peers
	Hosts      *hosts.Service          // may be nil
	Keepers    *registrykeeper.Keepers // may be nil
	Transfers  *transfers.Transfers
	Validator  *Validator
	Catalog    *Catalog
	Quotas     *Quotas
	Forks      *Forks
	CopyFinder *CopyFinder
	Router     notices.Router // nil without a DHT
	Reannounce time.Duration  // how often its records are republished; 0 for the default

	// Publishers returns the authors from whom the user has fetched the stored images.
	Publishers func() map[ledger.AuthorID]bool
	// NamesPrivate reports whether a term names something in another network that is private. It may be nil.
	NamesPrivate func(ctx context.Context, terms []string) bool
}

// Syncer replicates other authors' logs, by gossip and by comparing logs with peers.
type Syncer struct {
	deps      SyncerDeps
	log       *slog.Logger
	catchUps  *fairQueue   // jobs that fetch one log
	compares  *fairQueue   // jobs that reconcile all logs with a peer
	delayed   atomic.Int64 // number of log fetches that wait for a retry
	compared  comparedHeads
	firstSync *firstSync
	refreshes *lru.LRU[ledger.AuthorID, refreshState]
	watchers  progressWatchers
	indexLock transfers.KeyedMutex // one lock per author, held while downloaded entries are indexed

	required         *lru.LRU[ledger.AuthorID, time.Time] // when Require last updated each log
	listings         *lru.LRU[peer.ID, *rate.Limiter]     // see headsFor
	strangerCompares *rate.Limiter                        // see newSession
	// relayedRevocations has the peer from which a revocation in a left-out log came. See OnLogRequest.
	relayedRevocations *lru.LRU[ledger.AuthorID, peer.ID]

	holdersAsked *lru.LRU[string, time.Time] // when FetchFromHolders last asked, by author and keys
	outages      outages
	partReaders  partReaders

	hostLock   transfers.KeyedMutex // one request at a time to an author's host
	hostIsLate chan struct{}

	keeperTasks *transfers.Tasks[time.Time] // the running requests to keepers, with their starts
	spreading   sync.WaitGroup              // the calls of Spread for entries from keepers

	Deferred      DeferredLog
	Notices       *notices.Service
	ownLogReaders chan peer.ID // peers that may have copied this node's log
	ownLogCopied  chan struct{}
	// OwnHeads signals, to a single receiver, that IsCopied may have become true for more entries.
	OwnHeads   chan struct{}
	hasNoticed chan struct{}
	noticed    *lru.LRU[ledger.AuthorID, bool] // the authors whose new notices await applyNoticesLoop
}

// NewSyncer returns a Syncer with empty queues.
func NewSyncer(deps SyncerDeps, log *slog.Logger) *Syncer {
	syncer := &Syncer{
		deps:      deps,
		log:       log,
		catchUps:  newFairQueue(catchUpsPerPeer, catchUpWorkers/2, maxQueuedPeers),
		compares:  newFairQueue(comparesPerPeer, 1, maxQueuedPeers),
		compared:  newComparedHeads(),
		firstSync: newFirstSync(),
		refreshes: lru.New[ledger.AuthorID, refreshState](maxRefreshStates),

		required:           lru.New[ledger.AuthorID, time.Time](maxRefreshStates),
		listings:           lru.New[peer.ID, *rate.Limiter](maxQueuedPeers),
		strangerCompares:   rate.NewLimiter(strangerCompareRate, strangerCompareBurst),
		relayedRevocations: lru.New[ledger.AuthorID, peer.ID](maxInterests),

		partReaders:  newPartReaders(),
		holdersAsked: lru.New[string, time.Time](maxRefreshStates),

		hostIsLate: make(chan struct{}, 1),

		keeperTasks: transfers.NewTasks[time.Time](maxKeeperRequests, keeperTimeout),

		ownLogReaders: make(chan peer.ID, maxOwnLogReaders),
		ownLogCopied:  make(chan struct{}, 1),
		OwnHeads:      make(chan struct{}, 1),
		hasNoticed:    make(chan struct{}, 1),
		noticed:       lru.New[ledger.AuthorID, bool](maxRefreshStates),
	}
	syncer.Notices = syncer.newNoticeService()
	return syncer
}

// Run processes sync jobs and periodically reconciles logs with peers, until ctx is done.
func (syncer *Syncer) Run(ctx context.Context) {
	var wg sync.WaitGroup
	wg.Go(func() { syncer.compareLoop(ctx) })
	wg.Go(func() { syncer.runWorkers(ctx, syncer.catchUps, catchUpWorkers) })
	wg.Go(func() { syncer.runWorkers(ctx, syncer.compares, compareWorkers) })
	wg.Go(func() { syncer.whileOnline(ctx, indexCompareInterval, syncer.compareWithIndexNodes) })
	wg.Go(func() { syncer.whileOnline(ctx, authorRefreshInterval, syncer.refreshKept) })
	wg.Go(func() { syncer.watchOutages(ctx) })
	wg.Go(func() { syncer.pollHostsLoop(ctx) })
	wg.Go(func() { syncer.pollKeepersLoop(ctx) })
	wg.Go(func() { syncer.Notices.Run(ctx) })
	wg.Go(func() { syncer.applyNoticesLoop(ctx) })
	wg.Go(func() { syncer.confirmCopiesLoop(ctx) })
	wg.Go(func() { syncer.offerOwnLoop(ctx) })
	wg.Go(func() { syncer.completeLogsLoop(ctx) })
	wg.Go(func() { syncer.sendNewerHeadsLoop(ctx) })
	wg.Wait()
}
