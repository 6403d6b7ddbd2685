package trustpolicy

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const (
	// opinionWait is how long after the start of a lookup callers still wait for it.
	opinionWait = 1500 * time.Millisecond
	// opinionTTL is how long a successful lookup is not repeated.
	opinionTTL = time.Minute
	// Limits of running, queued and remembered lookups.
	opinionWorkers    = 16
	maxQueuedOpinions = 4 * maxQueriedAuthors
	maxRecentOpinions = 4096
)

// opinionLookups runs lookups of opinions in the background. Callers share them, and a slow one outlives its caller.
type opinionLookups struct {
	queue chan *opinionLookup

	mu     sync.Mutex // makes start atomic
	recent *lru.LRU[opinionID, *opinionLookup]
}

// An opinionID names an author's opinion of an image.
type opinionID struct {
	image  metainfo.Infohash
	author ledger.AuthorID
}

type opinionLookup struct {
	id                opinionID
	started           time.Time
	done              chan struct{}
	succeeded, failed atomic.Bool
}

func newOpinionLookups() *opinionLookups {
	return &opinionLookups{
		queue:  make(chan *opinionLookup, maxQueuedOpinions),
		recent: lru.New[opinionID, *opinionLookup](maxRecentOpinions),
	}
}

// run passes lookups to query until ctx is done. query reports whether it got an answer, which may be "no opinion".
func (o *opinionLookups) run(ctx context.Context, query func(context.Context, opinionID) bool) {
	var wg sync.WaitGroup
	defer wg.Wait()
	for range opinionWorkers {
		wg.Go(func() {
			for {
				select {
				case <-ctx.Done():
					return
				case l := <-o.queue:
					l.finish(query(ctx, l.id))
				}
			}
		})
	}
}

// await looks up the authors' opinions of image ih, and reports whether all lookups succeeded in time.
func (o *opinionLookups) await(ctx context.Context, ih metainfo.Infohash, authors []ledger.AuthorID) bool {
	var lookups []*opinionLookup
	for _, author := range authors {
		lookups = append(lookups, o.start(opinionID{ih, author}))
	}
	for _, l := range lookups {
		select {
		case <-l.done:
		case <-ctx.Done():
		case <-time.After(opinionWait - time.Since(l.started)):
		}
	}
	return !slices.ContainsFunc(lookups, func(l *opinionLookup) bool { return !l.succeeded.Load() })
}

// start returns a recent lookup of id that has not failed, or else a new one.
func (o *opinionLookups) start(id opinionID) *opinionLookup {
	o.mu.Lock()
	defer o.mu.Unlock()
	if l, ok := o.recent.Get(id); ok && !l.failed.Load() && time.Since(l.started) < opinionTTL {
		return l
	}
	l := &opinionLookup{id: id, started: time.Now(), done: make(chan struct{})}
	select {
	case o.queue <- l:
		o.recent.Set(id, l)
	default:
		l.finish(false)
	}
	return l
}

func (l *opinionLookup) finish(ok bool) {
	l.succeeded.Store(ok)
	l.failed.Store(!ok)
	close(l.done)
}
