package authorlog

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
)

// Syncer brings logs here.
type Syncer struct {
	*Room

	log       *slog.Logger
	catchUps  *fairQueue   // single logs
	compares  *fairQueue   // all logs of a peer
	delayed   atomic.Int64 // catch-ups that wait to be tried again
	compared  comparedHeads
	refreshes refreshCache
}

// NewSyncer has nothing to catch up with yet.
func NewSyncer(r *Room, log *slog.Logger) *Syncer {
	return &Syncer{
		Room: r, log: log,
		catchUps: newFairQueue(catchUpsPerPeer, catchUpWorkers/2, maxSources),
		compares: newFairQueue(comparesPerPeer, 1, maxSources),
	}
}

// Run catches up and compares, until ctx ends.
func (syncer *Syncer) Run(ctx context.Context) {
	var wg sync.WaitGroup
	wg.Go(func() { syncer.compareLoop(ctx) })
	wg.Go(func() { syncer.runWorkers(ctx, syncer.catchUps, catchUpWorkers) })
	wg.Go(func() { syncer.runWorkers(ctx, syncer.compares, compareWorkers) })
	wg.Wait()
}
