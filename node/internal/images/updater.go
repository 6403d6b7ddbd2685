package images

import (
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/chunks"
)

// Updater finds what is here of layers that are to come.
type Updater struct {
	*Room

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
func NewUpdater(r *Room, dir string, log *slog.Logger) *Updater {
	return &Updater{
		Room: r, log: log, lists: chunkListStore{dir: dir, maxBytes: maxChunkListBytes},
		chunkSlot: make(chan struct{}, 1), chunkQueue: make(chan digest.Digest, maxChunkQueue), sketches: map[digest.Digest]chunks.Sketch{},
	}
}
