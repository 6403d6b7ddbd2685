package docfetch

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/libp2p/go-libp2p/core/peer"
)

// A SearchMode determines when [Fetcher.Search] gives up. Every search also ends with its context.
type SearchMode int

const (
	// Once asks each peer at most once, and gives up even if it found no peer to ask.
	Once SearchMode = iota
	// UntilAsked keeps looking for peers until at least one has been asked for the document.
	UntilAsked
	// UntilFound keeps looking for peers and asking them until one sends the document.
	UntilFound
)

// Search asks connected peers and the providers of the DHT keys in parallel, and returns the first valid response.
// The only error is [ErrNoHolder].
func (f Fetcher) Search(ctx context.Context, req Request, mode SearchMode, keys ...[]byte) (Document, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	var (
		asked    sync.Map // set of peer.ID
		askedAny atomic.Bool
		first    atomic.Pointer[Document]
	)
	ask := func(p peer.ID) {
		if _, again := asked.LoadOrStore(p, true); again && mode == Once {
			return
		}
		askedAny.Store(true)
		if doc, err := f.From(ctx, p, req); err == nil {
			first.CompareAndSwap(nil, &doc)
			cancel()
		}
	}
	giveUp := func() bool { return mode == Once || (mode == UntilAsked && askedAny.Load()) }

	var wg sync.WaitGroup
	for _, key := range keys {
		wg.Go(func() { f.peers.EachPeer(ctx, key, ask, giveUp) })
	}
	wg.Wait()
	if doc := first.Load(); doc != nil {
		return *doc, nil
	}
	return Document{}, ErrNoHolder
}
