package docfetch

import (
	"context"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
)

// hedgeDelay is how long to wait for a peer's response before also asking the next peer.
const hedgeDelay = 150 * time.Millisecond

// Hedged asks the candidates in order, so that the document is usually sent only once. It moves on when a peer fails
// or is slow, but still accepts a slow peer's response. The only error is [ErrNoHolder].
func (f Fetcher) Hedged(ctx context.Context, candidates []peer.ID, req Request) (Document, error) {
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	type result struct {
		doc Document
		err error
	}
	results := make(chan result, len(candidates))
	for remaining := len(candidates); remaining > 0; {
		var hedge <-chan time.Time
		if len(candidates) > 0 {
			p := candidates[0]
			candidates = candidates[1:]
			hedge = time.After(hedgeDelay)
			wg.Go(func() {
				doc, err := f.From(ctx, p, req)
				results <- result{doc, err}
			})
		}
		select {
		case r := <-results:
			if r.err == nil {
				return r.doc, nil
			}
			remaining--
		case <-hedge:
		}
	}
	return Document{}, ErrNoHolder
}
