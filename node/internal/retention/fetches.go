package retention

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/pull"
	"github.com/dockchains/dockchain/node/store"
)

const (
	// maxActiveFetches is how many images come at a time.
	maxActiveFetches = 3
	// maxRunningFetches bounds those too of which nothing comes: they let others pass.
	maxRunningFetches = 2 * maxActiveFetches
	// stallThreshold is how long a fetch may bring nothing before others begin beside it.
	stallThreshold = 10 * time.Second
	// minFetchBackoff and maxFetchBackoff are between two attempts at an image that nobody gives.
	minFetchBackoff, maxFetchBackoff = time.Second, 10 * time.Minute
	// pausePollInterval is how often it is seen whether a pause of all traffic is over.
	pausePollInterval = time.Second
)

// FetchesDeps are the dependencies of [Fetches].
type FetchesDeps struct {
	Store   *store.Store
	Clock   clock.Source
	Net     peers.Network // nil offline
	Pause   peers.Pause
	Catalog *authorlog.Catalog
	Pulls   *pull.Service
}

// Fetches are those of the list.
type Fetches struct {
	deps FetchesDeps
	log  *slog.Logger
	wake chan struct{}
	wg   sync.WaitGroup

	mu     sync.Mutex
	runCtx context.Context // nil while nothing is fetched
	list   []*fetchEntry   // in the order in which they were asked for
	next   uint64          // order of the next one
}

// NewFetches reads the list back.
func NewFetches(deps FetchesDeps, log *slog.Logger) (*Fetches, error) {
	x := &Fetches{deps: deps, log: log, wake: make(chan struct{}, 1)}
	if err := x.load(); err != nil {
		return nil, fmt.Errorf("reading the list of fetches: %w", err)
	}
	return x, nil
}

// Run fetches until ctx ends. What is under way then goes on with the next Run.
func (fetches *Fetches) Run(ctx context.Context) {
	fetches.mu.Lock()
	fetches.runCtx = ctx
	fetches.mu.Unlock()
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			fetches.mu.Lock()
			fetches.runCtx = nil
			fetches.mu.Unlock()
			fetches.wg.Wait()
			return
		case <-fetches.wake:
		case <-timer.C:
		}
		fetches.mu.Lock()
		timer.Reset(fetches.schedule())
		fetches.mu.Unlock()
	}
}

// Connected tries soon what is waited for: the peer may have it.
func (fetches *Fetches) Connected() {
	fetches.mu.Lock()
	defer fetches.mu.Unlock()
	for _, e := range fetches.list {
		if e.isWaiting() {
			e.backoff = max(e.backoff/4, minFetchBackoff)
			if soon := e.lastAttempt.Add(e.backoff); soon.Before(e.due) {
				e.due = soon
			}
		}
	}
	fetches.wakeUp()
}

func (fetches *Fetches) wakeUp() {
	select {
	case fetches.wake <- struct{}{}:
	default: // it is about to look
	}
}
