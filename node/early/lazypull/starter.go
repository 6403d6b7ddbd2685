package lazypull

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/release/documents"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// Config configures lazy pulls. Zero fields take their defaults.
type Config struct {
	// Holders is how many nodes must have an image for it to be pulled lazily. Default 2.
	Holders int
	// Patience is how long a container's read waits while no peer sends data. Default one minute.
	Patience time.Duration
	// Site lets images of other registries start early on the word of one member of the site, and makes this node index
	// the layers that it caches. Until a layer is complete, any member can put its own code into the containers.
	Site bool
}

// A Starter runs lazy pulls. It decides which layers the mount service mounts, downloads the pieces that
// containers wait for, and serves pieces to other nodes. It is safe for concurrent use.
type Starter struct {
	deps         Deps
	cfg          Config
	log          *slog.Logger
	ctx          context.Context // cancels all background work
	stop         context.CancelFunc
	wg           sync.WaitGroup
	prepareLocks transfers.KeyedMutex // one lock per image being mounted and per layer being unpacked
	writeMu      sync.RWMutex         // piece writes hold it shared; a layer's final digest check waits for them
	minMissing   int64                // bytes that containerd must lack of an image for it to start early
	started      time.Time
	secret       string        // see secretKey
	lookups      chan struct{} // has a value for each running search for members
	downloader   *downloader
	server       *pieceServer

	mu      sync.Mutex
	layers  map[string]*layer               // the mounted layers, by ID
	pending map[digest.Digest]*pendingLayer // mounted layers that are still downloading
	active  map[digest.Digest]*lazyFetch    // images that are still being fetched, by manifest
	history []Fetch                         // recent lazy pulls that finished or were declined
	version uint64                          // version of the list of layers to mount
	changed chan struct{}                   // closed when the layers to mount or their states change
	service mountService
	pulls   []*recentPull // oldest first

	falseClaims map[string]api.FalseClaim
	leftovers   map[digest.Digest]leftover
	nameable    map[digest.Digest]func() // see lockNameableFiles
}

// New returns a Starter with the mounted layers saved in deps.Store. It starts no downloads.
func New(cfg Config, deps Deps, log *slog.Logger) (*Starter, error) {
	cfg.Holders, cfg.Patience = cmp.Or(cfg.Holders, 2), cmp.Or(cfg.Patience, time.Minute)
	s := &Starter{
		deps:    deps,
		cfg:     cfg,
		server:  newPieceServer(deps.Indexer),
		log:     log.With("component", "early"),
		started: time.Now(),
		secret:  rand.Text(),
		lookups: make(chan struct{}, maxLookups),
		changed: make(chan struct{}),
		version: uint64(time.Now().UnixMilli()),
		layers:  map[string]*layer{},
		pending: map[digest.Digest]*pendingLayer{},
		active:  map[digest.Digest]*lazyFetch{},

		minMissing:  documents.MinIndexedSize,
		falseClaims: map[string]api.FalseClaim{},
		leftovers:   map[digest.Digest]leftover{},
		nameable:    map[digest.Digest]func(){},
	}
	s.ctx, s.stop = context.WithCancel(context.Background())
	s.downloader = newDownloader(s)
	err := errors.Join(s.load(), s.loadFalseClaims())
	s.lockNameableFiles()
	return s, err
}

// Run resumes interrupted fetches and prunes unused layers until ctx is done. It then stops all background work.
func (s *Starter) Run(ctx context.Context) {
	s.resume()
	s.wg.Go(s.downloader.readRuns)
	s.wg.Go(s.freeLeftovers)
	if s.cfg.Site {
		s.wg.Go(s.indexArrivals)
	}
	for tidy := time.NewTicker(time.Minute); ctx.Err() == nil; {
		s.pruneRemoved()
		s.deps.Indexer.PruneTars()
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

// spawn runs f in a goroutine that Run waits for, unless the Starter has stopped. The caller holds mu.
func (s *Starter) spawn(f func()) {
	if s.ctx.Err() == nil {
		s.wg.Go(f)
	}
}

// wake makes the goroutines that wait for a change of the Starter's state check their conditions again. The caller
// holds mu.
func (s *Starter) wake() {
	close(s.changed)
	s.changed = make(chan struct{})
}

// await blocks until cond, which it calls with mu held, returns true.
func (s *Starter) await(ctx context.Context, cond func() bool) error {
	for {
		s.mu.Lock()
		is, changed := cond(), s.changed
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
