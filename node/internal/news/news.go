package news

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/identity"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/mirror"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/retention"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/internal/trustpolicy"
	"github.com/dockchains/dockchain/node/journal/forward"
	"github.com/dockchains/dockchain/node/journal/tally"
	"github.com/dockchains/dockchain/node/store"
)

// Values of Config.From.
const (
	FromAll   = "all"   // also from other registries
	FromLocal = "local" // only from what is here
	FromNone  = "off"
)

// Config says what there is news of, and who is told.
type Config struct {
	// From says where news comes from: "all" also asks other registries whether tags moved, "local" asks
	// nobody, and "off" reports nothing. Default "local".
	From string
	// Every is how often registries are asked. Default six hours.
	Every time.Duration
	// Endpoints are told what there is. Their fields say their defaults.
	Endpoints []forward.Endpoint
}

// Validate tells everything that is wrong with the settings at once.
func (c Config) Validate() error {
	var errs []error
	if !slices.Contains([]string{"", FromAll, FromLocal, FromNone}, c.From) {
		errs = append(errs, fmt.Errorf("%q: use %s, %s or %s", c.From, FromAll, FromLocal, FromNone))
	}
	if c.Every < 0 {
		errs = append(errs, errors.New("the time between two questions must not be negative"))
	}
	return errors.Join(append(errs, forward.ValidateSenders(c.Endpoints))...)
}

// Sources are what the other rooms do not have.
type Sources struct {
	// Containers are those that run here; nil: nobody knows.
	Containers func() []tally.Container
	// Grown is closed when the journal has grown since the call; nil: there is none.
	Grown func() <-chan struct{}
	// Docker lists its images; nil: there is none.
	Docker func(context.Context) ([]DockerImage, error)
	// Sending says who sends to endpoints. Its Endpoints are those of Config.
	Sending forward.Config
}

// Deps are the dependencies of [News].
type Deps struct {
	Me        *identity.Author
	Store     *store.Store
	Ledger    *ledger.Ledger
	Index     *index.Index
	Clock     clock.Source
	Net       peers.Network // nil offline
	Pause     peers.Pause
	Upstream  mirror.Upstream // nil if other registries are not used
	Transfers *transfers.Transfers
	Catalog   *authorlog.Catalog
	Reader    *authorlog.Reader
	Seeder    *images.Seeder
	Tags      *mirror.Tags
	Rater     *trustpolicy.Rater
	PinState  *retention.PinState
	// IsRegistry reports whether a host or host:port names this node's registry. It may be nil.
	IsRegistry func(host string) bool
}

// News works out what there is. Its methods may be called concurrently.
type News struct {
	deps    Deps
	cfg     Config
	Sources // set before Run
	log     *slog.Logger

	docker    dockerCache
	watched   *watchList
	state     stateStore
	tags      *tagCache
	endpoints []*endpoint

	scanMu  sync.Mutex // one look at a time; it guards the following
	found   map[images.Repo]finding
	expires time.Time // until then nobody looks again
	scanned bool

	mu      sync.Mutex
	current []Item        // what there is, also what is muted
	changed chan struct{} // closed when something new was reported
}

// finding is what was found of a repository, which holds until something is said about it.
type finding struct {
	fingerprint string // what was had of it
	item        *Item
}

// New reads what was reported, read and muted. It asks nobody yet.
func New(cfg Config, src Sources, deps Deps, log *slog.Logger) (*News, error) {
	if cfg.From == "" {
		cfg.From = FromLocal
	}
	if cfg.Every == 0 {
		cfg.Every = 6 * time.Hour
	}
	n := &News{
		deps:    deps,
		cfg:     cfg,
		Sources: src,
		log:     log.With("component", "news"),
		watched: newWatchList(),
		found:   map[images.Repo]finding{},
		changed: make(chan struct{}),
	}
	n.docker = dockerCache{list: src.Docker, log: n.log}
	n.state = stateStore{bucket: deps.Store.Storage(), log: n.log}
	if err := n.state.load(); err != nil {
		return nil, err
	}
	n.tags = newTagCache(n)
	if n.isOff() {
		return n, nil
	}
	deps.Catalog.Subscribe(n.watched.onEntries)
	if deps.Net == nil {
		return n, nil // a command has opened the data, and tells nobody
	}
	return n, n.openEndpoints()
}

func (n *News) isOff() bool { return n.cfg.From == FromNone }

const (
	// scanInterval is how often it is looked without a reason: pins and fetches come without one.
	scanInterval = time.Minute
	// scanDebounce is how long more may come before it is looked.
	scanDebounce = 200 * time.Millisecond
	// cacheTTLFactor has what was found serve for that many times as long as finding it took: a machine whose
	// containers come and go spends a twentieth of a core on it at most.
	cacheTTLFactor = 19
)

// Run looks for news whenever something happened, until ctx ends.
func (n *News) Run(ctx context.Context) {
	if n.isOff() {
		return
	}
	var wg sync.WaitGroup
	defer wg.Wait()
	for _, e := range n.endpoints {
		wg.Go(func() { n.deliver(ctx, e) })
	}
	if n.cfg.From == FromAll {
		wg.Go(func() { n.pollRegistries(ctx) })
	}
	tick := time.NewTicker(scanInterval)
	defer tick.Stop()
	for ctx.Err() == nil {
		var grown <-chan struct{}
		if n.Grown != nil {
			grown = n.Grown()
		}
		if err := n.scan(ctx); err != nil && ctx.Err() == nil {
			n.log.Warn("cannot look for news of your images", "err", err)
		}
		select {
		case <-ctx.Done():
		case <-tick.C:
		case <-n.watched.changed:
		case <-grown:
			n.docker.invalidate()
		}
		select {
		case <-ctx.Done():
		case <-time.After(max(scanDebounce, n.remainingTTL())):
		}
	}
}

// remainingTTL is how long what was found serves yet.
func (n *News) remainingTTL() time.Duration {
	n.scanMu.Lock()
	defer n.scanMu.Unlock()
	return time.Until(n.expires)
}

// scan brings what is known up to what is here.
func (n *News) scan(ctx context.Context) error {
	n.scanMu.Lock()
	defer n.scanMu.Unlock()
	began := time.Now()
	if n.isOff() || n.scanned && began.Before(n.expires) {
		return nil
	}
	stale := n.watched.drainStale()
	have, err := n.buildInventory(ctx)
	if err != nil {
		n.watched.markStale(stale)
		return err
	}
	maps.DeleteFunc(have, func(repo images.Repo, _ []*localImage) bool { return n.state.isMuted(repo) })
	n.watched.set(have)
	now, err := n.findItems(ctx, have, stale)
	if err != nil {
		n.watched.markStale(stale)
		return err
	}
	some := n.state.report(now, n.deps.Clock.Now())
	n.scanned, n.expires = true, time.Now().Add(cacheTTLFactor*time.Since(began))
	n.mu.Lock()
	defer n.mu.Unlock()
	if some || n.current == nil { // the first time, endpoints may lack what was reported before a restart
		defer n.wake()
	}
	n.current = now
	return nil
}

// wake has those hear who wait for something new. The caller holds mu.
func (n *News) wake() {
	close(n.changed)
	n.changed = make(chan struct{})
}
