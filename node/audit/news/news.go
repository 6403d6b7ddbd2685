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

	"github.com/dockchains/dockchain/internal/iolock"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/audit/forward"
	"github.com/dockchains/dockchain/node/audit/tally"
	"github.com/dockchains/dockchain/node/release/seed"
)

// Values of Config.From.
const (
	FromAll   = "all"   // also poll upstream registries
	FromLocal = "local" // use only the local logs
	FromNone  = "off"
)

// Config selects the sources of news and the webhooks that receive it.
type Config struct {
	// From selects the sources: "all" also polls other registries for moved tags, "local" sends no requests, and "off"
	// reports nothing. Default "local".
	From string
	// Every is how often registries are polled. Default six hours.
	Every time.Duration
	// Endpoints are the webhooks that receive news. Their fields document their defaults.
	Endpoints []forward.Endpoint
}

// Validate returns all errors in the settings, joined.
func (c Config) Validate() error {
	var errs []error
	if !slices.Contains([]string{"", FromAll, FromLocal, FromNone}, c.From) {
		errs = append(errs, fmt.Errorf("%q: use %s, %s or %s", c.From, FromAll, FromLocal, FromNone))
	}
	if c.Every < 0 {
		errs = append(errs, errors.New("the polling interval must not be negative"))
	}
	return errors.Join(append(errs, forward.ValidateSenders(c.Endpoints))...)
}

// Sources connect [News] to the container engine, this machine's log of container events (the journal), and webhooks.
type Sources struct {
	// Containers lists the running containers. It is nil if they are not watched.
	Containers func() []tally.Container
	// Grown returns a channel that is closed when the next container or image event is recorded in this machine's
	// journal. It is nil if there is no journal.
	Grown func() <-chan struct{}
	// Docker lists the images in the local Docker. It is nil if there is no Docker.
	Docker func(context.Context) ([]DockerImage, error)
	// Prefix is the network name that clients put before repository names in this network. It is empty for the node's
	// primary network.
	Prefix string
	// Sending configures webhook delivery, including how this node identifies itself. Its list of webhooks is taken
	// from Config.Endpoints.
	Sending forward.Config
}

// News notifies API clients and webhooks when a local image is revoked or has an update. It finds that out from
// authors' logs and from other registries. It is safe for concurrent use.
type News struct {
	deps    Deps
	cfg     Config
	sources Sources
	log     *slog.Logger

	docker    dockerCache
	alarms    alarmCache
	watched   *watchList
	state     stateStore
	tags      *tagCache
	endpoints []*endpoint

	scanMu  iolock.Lock // serializes scans and guards the fields below
	found   map[seed.Repo]finding
	expires time.Time // when the cached notifications may be recomputed
	written uint64    // the number of the data's version before the last scan
	scanned bool

	mu      sync.Mutex
	current []item        // the latest notifications; nil until they are first computed
	changed chan struct{} // closed and replaced when a new item is reported
}

// A finding caches the news of a repository until its author's log or its local images change.
type finding struct {
	fingerprint string // changes when the repository's local images or containers change
	item        *item
}

// New returns a News with the reported, read and muted items saved in deps.Store. It makes no requests.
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
		sources: src,
		log:     log.With("component", "news"),
		watched: newWatchList(),
		found:   map[seed.Repo]finding{},
		changed: make(chan struct{}),
	}
	n.docker = dockerCache{list: src.Docker, log: n.log}
	n.state = stateStore{bucket: deps.Store, log: n.log}
	if err := n.state.load(); err != nil {
		return nil, err
	}
	n.tags = newTagCache(n)
	if n.isOff() {
		return n, nil
	}
	deps.Catalog.Subscribe(n.watched.onEntries)
	if !deps.Net.IsOnline() {
		return n, nil // offline commands send nothing to endpoints
	}
	return n, n.openEndpoints()
}

func (n *News) containers() []tally.Container {
	if n.sources.Containers == nil {
		return nil
	}
	return n.sources.Containers()
}

func (n *News) isOff() bool { return n.cfg.From == FromNone }

const (
	// scanInterval is how often local images are checked for news even if no change was signalled. This picks up newly
	// pinned and fetched images.
	scanInterval = time.Minute
	// scanDebounce delays checking local images for news, so that a burst of changes causes only one check.
	scanDebounce = 200 * time.Millisecond
	// cacheTTLFactor is how long notifications are cached, as a multiple of the time that it took to compute them. At
	// 19, computing them uses at most 5% of a core even if containers change constantly.
	cacheTTLFactor = 19
)

// Run scans for news after each change, polls registries and sends items to endpoints, until ctx is done.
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
		if n.sources.Grown != nil {
			grown = n.sources.Grown()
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
		retry.Sleep(ctx, max(scanDebounce, n.remainingTTL()))
	}
}

// remainingTTL returns how much longer the cached notifications are reused before local images may be checked again.
func (n *News) remainingTTL() time.Duration {
	n.scanMu.Lock()
	defer n.scanMu.Unlock()
	return time.Until(n.expires)
}

// scan recomputes the notifications about local images, unless the cached ones are recent and nothing was written
// since.
func (n *News) scan(ctx context.Context) error {
	n.scanMu.Lock()
	defer n.scanMu.Unlock()
	began := time.Now()
	written := n.deps.Version().Number
	isFresh := n.scanned && written == n.written && began.Before(n.expires)
	if n.isOff() || isFresh {
		return nil
	}
	stale := n.watched.drainStale()
	have, err := n.buildInventory(ctx)
	if err != nil {
		n.watched.markStale(stale)
		return err
	}
	maps.DeleteFunc(have, func(repo seed.Repo, _ []*localImage) bool { return n.state.isMuted(repo) })
	n.watched.set(have)
	now, err := n.findItems(ctx, have, stale)
	if err != nil {
		n.watched.markStale(stale)
		return err
	}
	some := n.state.report(now, n.deps.Clock.Now())
	n.written = written
	n.scanned, n.expires = true, time.Now().Add(cacheTTLFactor*time.Since(began))
	n.mu.Lock()
	defer n.mu.Unlock()
	if some || n.current == nil { // the first time, endpoints may lack what was reported before a restart
		defer n.wake()
	}
	n.current = now
	return nil
}

// wake wakes the goroutines that wait for new items. The caller holds mu.
func (n *News) wake() {
	close(n.changed)
	n.changed = make(chan struct{})
}
