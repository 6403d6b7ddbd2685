package peers

import (
	"context"
	"errors"
	"iter"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
)

// HedgeDelay is the usual [Hedge.Delay] for a small response.
const HedgeDelay = 150 * time.Millisecond

// ErrNoCandidates means that [First] had no peer to ask.
var ErrNoCandidates = errors.New("no peer to ask")

// A Hedge tells [First] whom to ask, and when.
type Hedge struct {
	// Candidates yields peers, best first. It is iterated again before each request, and only as far as needed, so
	// its contents and order may change. Duplicates are ignored.
	Candidates iter.Seq[peer.ID]
	// Changed, if not nil, signals that Candidates has changed.
	Changed <-chan struct{}
	// Complete, if not nil, is closed when no more candidates will come. First does not give up before that.
	Complete <-chan struct{}
	// Delay is how long a request may take before the next candidate is asked too. It is multiplied by the number
	// of running requests, so that they do not pile up on a slow link.
	Delay time.Duration
}

// First returns the first successful result of ask, or else the last error. It asks a candidate once all better ones
// have failed or are late. So the response is usually sent only once, and a silent peer costs a delay instead of a
// timeout. A late response still counts. Each peer is asked at most once, and no call of ask outlives First.
func First[T any](ctx context.Context, h Hedge, ask func(context.Context, peer.ID) (T, error)) (T, error) {
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	type result struct {
		peer  peer.ID
		value T
		err   error
	}
	var (
		zero    T
		results = make(chan result)
		lateAt  = map[peer.ID]time.Time{} // for each peer that was asked; zero once it has failed
		running int
		lastErr = ErrNoCandidates
	)
	start := func(p peer.ID) {
		running++
		lateAt[p] = time.Now().Add(time.Duration(running) * h.Delay)
		wg.Go(func() {
			value, err := ask(ctx, p)
			select {
			case results <- result{p, value, err}:
			case <-ctx.Done():
			}
		})
	}
	for ctx.Err() == nil {
		var late <-chan time.Time
		for p := range h.Candidates {
			if _, asked := lateAt[p]; !asked {
				start(p)
			}
			if wait := time.Until(lateAt[p]); wait > 0 {
				late = time.After(wait)
				break
			}
		}
		if running == 0 && h.Complete == nil {
			return zero, lastErr
		}
		select {
		case r := <-results:
			if r.err == nil {
				return r.value, nil
			}
			running--
			lateAt[r.peer], lastErr = time.Time{}, r.err
		case <-h.Complete:
			h.Complete = nil
		case <-h.Changed:
		case <-late:
		case <-ctx.Done():
		}
	}
	return zero, context.Cause(ctx)
}
