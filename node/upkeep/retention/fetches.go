package retention

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const (
	// maxActiveFetches is how many images are downloaded at a time.
	maxActiveFetches = 3
	// maxRunningFetches limits all running fetches, including stalled ones. Stalled fetches do not count against
	// maxActiveFetches, so that they cannot block the queue.
	maxRunningFetches = 2 * maxActiveFetches
	// stallThreshold is how long a fetch may make no progress before it counts as stalled.
	stallThreshold = 10 * time.Second
	// minFetchBackoff and maxFetchBackoff bound the delay between attempts.
	minFetchBackoff, maxFetchBackoff = time.Second, 10 * time.Minute
	// pausePollInterval is how often the queue checks whether downloads are still paused.
	pausePollInterval = time.Second
)

// FetchesDeps are the dependencies of [Fetches].
type FetchesDeps struct {
	Records kv.Bucket
	Clock   clock.Source
	Net     peers.Network
	Pause   peers.Pause
	Catalog nameResolver
	Pulls   pullService
}

// Fetches is the persistent queue of background fetches. It retries transient failures with backoff.
type Fetches struct {
	deps FetchesDeps
	log  *slog.Logger
	wake chan struct{}
	wg   sync.WaitGroup

	mu     sync.Mutex
	runCtx context.Context                // the context passed to Run; nil unless Run is running
	list   []*fetchEntry                  // the user's fetches, in the order requested
	wanted [numWantedGroups][]*fetchEntry // the fetches that the node queued itself; see wantedFetch
	next   uint64                         // sequence number of the next entry
}

// NewFetches returns the queue saved in deps.Records.
func NewFetches(deps FetchesDeps, log *slog.Logger) (*Fetches, error) {
	f := &Fetches{deps: deps, log: log, wake: make(chan struct{}, 1)}
	if err := f.load(); err != nil {
		return nil, fmt.Errorf("reading the list of fetches: %w", err)
	}
	return f, nil
}

// Run processes the queue until ctx is done. The next Run resumes unfinished fetches.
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

// Connected is called when a peer connects. It shortens the backoff of waiting fetches, because the new peer may have
// their images.
func (f *Fetches) Connected() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, e := range slices.Concat(f.list, f.wanted[forPins]) {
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
	default: // a wake-up is already pending
	}
}
