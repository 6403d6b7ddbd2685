package lazypull

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/mirror"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/pull"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/internal/trustpolicy"
	"github.com/dockchains/dockchain/node/store"
)

// Config says when images start early. The zero value is the default.
type Config struct {
	// Holders is how many nodes must have an image before a container may depend on them. Default 2.
	Holders int
	// Patience is how long a container's read waits while nobody sends its piece. Default a minute.
	Patience time.Duration
}

// Swarm reaches the peers who have pieces.
type Swarm interface {
	OpenBeside(ctx context.Context, peer string) (net.Conn, error)
	Ban(peer string)
}

// Deps are the dependencies of [Starter].
type Deps struct {
	Store     *store.Store
	Blobs     *blobs.Store
	Clock     clock.Source
	Swarm     Swarm // nil offline
	Pause     peers.Pause
	Peers     *peers.Peers
	Transfers *transfers.Transfers
	Catalog   *authorlog.Catalog
	Seeder    *images.Seeder
	Documents *images.Documents
	Fetcher   *images.Fetcher
	Puller    *mirror.Puller
	Approver  *trustpolicy.Approver
	Pulls     *pull.Service
}

// Starter mounts layers for podman, and brings the pieces that containers wait for.
type Starter struct {
	deps         Deps
	cfg          Config
	log          *slog.Logger
	ctx          context.Context // of all that it begins
	stop         context.CancelFunc
	wg           sync.WaitGroup
	prepareLocks transfers.KeyedMutex // by manifest, and by tar
	writeMu      sync.RWMutex         // shared while a piece is written, so that none is after a layer was hashed
	downloader   *downloader
	server       pieceServer

	mu      sync.Mutex
	layers  map[string]*layer               // by podman's ID
	pending map[digest.Digest]*pendingLayer // those of them that are not whole
	active  map[digest.Digest]*lazyFetch    // images that are still being fetched, by manifest
	history []Fetch                         // the last pulls that did not start early, and starts that ended
	version uint64                          // of the plan
	changed chan struct{}                   // closed when the plan, or what the service says, has
	service mountService
}

// New reads which layers are mounted. It fetches nothing before Run.
func New(cfg Config, deps Deps, log *slog.Logger) (*Starter, error) {
	cfg.Holders, cfg.Patience = cmp.Or(cfg.Holders, 2), cmp.Or(cfg.Patience, time.Minute)
	s := &Starter{
		deps:    deps,
		cfg:     cfg,
		log:     log.With("component", "early"),
		changed: make(chan struct{}),
		version: uint64(time.Now().UnixMilli()),
		layers:  map[string]*layer{},
		pending: map[digest.Digest]*pendingLayer{},
		active:  map[digest.Digest]*lazyFetch{},
	}
	s.ctx, s.stop = context.WithCancel(context.Background())
	s.downloader = newDownloader(s)
	return s, s.load()
}

// Run fetches the rest of what was started, also before a restart, until ctx ends.
func (s *Starter) Run(ctx context.Context) {
	s.resume()
	for tidy := time.NewTicker(time.Minute); ctx.Err() == nil; {
		s.pruneRemoved()
		s.deps.Seeder.PruneTars()
		select {
		case <-ctx.Done():
			tidy.Stop()
		case <-tidy.C:
		}
	}
	s.mu.Lock()
	s.stop()
	s.mu.Unlock()
	s.wg.Wait()
}

// spawn runs something until the node stops. The caller holds mu.
func (s *Starter) spawn(f func()) {
	if s.ctx.Err() == nil {
		s.wg.Go(f)
	}
}

// wake has those look again who wait. The caller holds mu.
func (s *Starter) wake() {
	close(s.changed)
	s.changed = make(chan struct{})
}

// await waits until something is so, which is asked with mu held.
func (s *Starter) await(ctx context.Context, so func() bool) error {
	for {
		s.mu.Lock()
		is, changed := so(), s.changed
		s.mu.Unlock()
		if is {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-s.ctx.Done():
			return context.Cause(s.ctx)
		}
	}
}
