package images

import (
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/chunks"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/reputation"
)

// UpdaterDeps are the dependencies of [Updater].
type UpdaterDeps struct {
	Store      *store.Store
	Blobs      *blobs.Store
	Ledger     *ledger.Ledger
	Reputation *reputation.Book
	Net        peers.Network // nil offline
	Pause      peers.Pause
	Seeder     *Seeder
}

// Updater finds what is here of layers that are to come.
type Updater struct {
	deps       UpdaterDeps
	log        *slog.Logger
	lists      chunkListStore
	chunkSlot  chan struct{}      // one layer is cut at a time
	chunkQueue chan digest.Digest // layers to be cut that nobody waits for
	rates      rates
	names      releaseNames

	sketchesOnce sync.Once
	// ReusedBytes is how many bytes that verified were found here.
	ReusedBytes atomic.Int64

	mu       sync.Mutex
	sketches map[digest.Digest]chunks.Sketch // of layers that were cut
}

// NewUpdater keeps lists of chunks in a directory, which it makes when there is the first one; "": it
// makes each list again whenever it is needed.
func NewUpdater(dir string, deps UpdaterDeps, log *slog.Logger) *Updater {
	return &Updater{
		deps:       deps,
		log:        log,
		lists:      chunkListStore{dir: dir, maxBytes: maxChunkListBytes},
		chunkSlot:  make(chan struct{}, 1),
		chunkQueue: make(chan digest.Digest, maxChunkQueue),
		sketches:   map[digest.Digest]chunks.Sketch{},
	}
}
