package delta

import (
	"context"
	"log/slog"
	"net"
	"os"
	"sync"
	"sync/atomic"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/image/chunks"
	"github.com/dockchains/dockchain/node/release/patchcache"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/reputation"
)

// UpdaterDeps are the dependencies of [Updater].
type UpdaterDeps struct {
	Store       *store.Store
	Blobs       *blobs.Store
	Layers      patchcache.Layers // Blobs, and the cached layers that only containerd stores
	Patches     *patchcache.Cache
	Maker       *patchcache.Maker
	Restorer    *patchcache.Restorer
	Ledger      *ledger.Ledger
	Reputation  *reputation.Book
	Net         peers.Network
	Pause       peers.Pause
	Inventory   *seed.Inventory
	Gates       releaseGates
	LocalImages imageRecords
	OpenStream  func(context.Context, peer.ID) (net.Conn, error) // within the rate limits; may be nil
	// TagsIn returns the tags of each image that author has released in repo, if that needs no reading of her log. It
	// may be nil.
	TagsIn func(ctx context.Context, author ledger.AuthorID, repo string) (_ map[metainfo.Infohash][]string, ok bool)
}

// These are the methods of package seed that this package uses.
type (
	releaseGates interface {
		OpenReusable(ctx context.Context, d digest.Digest) (*os.File, error)
		ServedGate() *access.Gate
	}
	imageRecords interface {
		MarkSuspect(all ...image.TorrentBlob)
	}
)

// An Updater performs delta updates: it makes a new layer from local ones, with a patch or a list of chunks.
type Updater struct {
	deps       UpdaterDeps
	log        *slog.Logger
	lists      chunkListStore
	chunkSlot  chan struct{}      // semaphore: one layer is chunked at a time
	chunkQueue chan digest.Digest // layers to chunk in the background
	rates      rates
	gzip       *gzipState
	names      releaseNames
	hasReader  atomic.Bool // see Updater.NoteReader

	sketchesOnce sync.Once
	// ReusedBytes counts the verified bytes that came from local layers, and were not downloaded.
	ReusedBytes atomic.Int64

	mu       sync.Mutex
	sketches map[digest.Digest]chunks.Sketch // a sample of each layer's chunk hashes, to find similar layers
}

// NewUpdater returns an Updater that caches chunk lists in dir, which it creates on first use. If dir is empty,
// lists are recomputed each time.
func NewUpdater(dir string, deps UpdaterDeps, log *slog.Logger) *Updater {
	return &Updater{
		deps:       deps,
		log:        log,
		lists:      chunkListStore{dir: dir, maxBytes: maxChunkListBytes},
		chunkSlot:  make(chan struct{}, 1),
		chunkQueue: make(chan digest.Digest, maxChunkQueue),
		gzip:       newGzipState(dir),
		rates:      rates{byPeer: lru.New[string, peerRate](maxRates), probes: lru.New[peer.ID, probeResult](maxRates)},
		sketches:   map[digest.Digest]chunks.Sketch{},
	}
}
