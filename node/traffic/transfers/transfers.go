package transfers

import (
	"context"
	"fmt"
	"log/slog"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// A Database holds the origins of blobs and the history of pulls. store.Store implements it.
type Database interface {
	Upstream() kv.Bucket
	Sync() error
	SyncRequests() <-chan struct{}
}

// Deps are the dependencies of [Transfers].
type Deps struct {
	Store Database
	Blobs *blobs.Store
	Clock clock.Source
	// IsPrivate says whether the node's network is private.
	IsPrivate bool
	// OriginLog is the file for the origins of unsynced blobs. If it is empty, they are synced at once.
	OriginLog string
	// ReadsContainerd says whether the node uses containerd's content store.
	ReadsContainerd bool
}

// Transfers tracks the downloads in flight, their priorities, and the history of pulls.
type Transfers struct {
	deps         Deps
	log          *slog.Logger
	listings     *lru.LRU[digest.Digest, listing]
	prefills     sync.Map   // the open *Prefill of each blob
	PullConfig   PullConfig // the settings for pulls, with defaults applied
	BlobLock     KeyedMutex // one download of a digest at a time
	Fetches      TransferList
	Priority     Priority
	ReadPriority ReadPriority
	PartialBlobs PartialBlobs
	Origins      *access.Origins
	PullList     *PullList
	Reads        *ReadLog
	Savings      *Savings
}

// New returns a Transfers with the saved list of pulls.
func New(cfg PullConfig, deps Deps, log *slog.Logger) (*Transfers, error) {
	origins, err := access.LoadOrigins(deps.Store.Upstream(), deps.IsPrivate)
	if err != nil {
		return nil, err
	}
	savings := NewSavings(deps.Store.Upstream(), deps.Clock.Now, log)
	savings.safeNow = deps.Clock.SafeNow
	x := &Transfers{
		deps:       deps,
		log:        log,
		listings:   lru.New[digest.Digest, listing](maxListings),
		PullConfig: cfg.Filled(),
		PullList:   newPullList(deps.Clock.Now, savings),
		Origins:    origins,
		Savings:    savings,
	}
	x.PullList.imageHasBlob, x.PullList.listingOf = x.imageHasBlob, x.listingOf
	x.Reads = x.PullList.reads
	if err := x.recoverCache(); err != nil {
		return nil, err
	}
	if err := x.loadPulls(); err != nil {
		return nil, fmt.Errorf("reading the list of pulls: %w", err)
	}
	return x, nil
}

// Run periodically saves the list of pulls and the savings statistics, until ctx ends.
func (t *Transfers) Run(ctx context.Context) { t.flushLoop(ctx) }
