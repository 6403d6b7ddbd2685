package retention

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/kv"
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
	Records kv.Bucket
	Clock   clock.Source
	Net     peers.Network // nil offline
	Pause   peers.Pause
	Catalog nameResolver
	Pulls   pullService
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
	f := &Fetches{deps: deps, log: log, wake: make(chan struct{}, 1)}
	if err := f.load(); err != nil {
		return nil, fmt.Errorf("reading the list of fetches: %w", err)
	}
	return f, nil
}

// Run fetches until ctx ends. What is under way then goes on with the next Run.
func (f *Fetches) Run(ctx context.Context) {
	f.mu.Lock()
	f.runCtx = ctx
	f.mu.Unlock()
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			f.mu.Lock()
			f.runCtx = nil
			f.mu.Unlock()
			f.wg.Wait()
			return
		case <-f.wake:
		case <-timer.C:
		}
		f.mu.Lock()
		timer.Reset(f.schedule())
		f.mu.Unlock()
	}
}

// Connected tries soon what is waited for: the peer may have it.
func (f *Fetches) Connected() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, e := range f.list {
		if e.isWaiting() {
			e.backoff = max(e.backoff/4, minFetchBackoff)
			if soon := e.lastAttempt.Add(e.backoff); soon.Before(e.due) {
				e.due = soon
			}
		}
	}
	f.wakeUp()
}

func (f *Fetches) wakeUp() {
	select {
	case f.wake <- struct{}{}:
	default: // it is about to look
	}
}
