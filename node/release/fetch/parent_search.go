package fetch

import (
	"context"
	"iter"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// recentParents is how many releases are searched for a manifest that is not known to exist.
const recentParents = 256

// A parentSearch finds a multi-platform release that contains a manifest. Each release may cost a request, so older
// ones are searched only if the manifest exists.
type parentSearch struct {
	isParent func(context.Context, *ledger.Release) bool
	exists   func(context.Context) (bool, error)
}

// run returns a parent from all, which has the newest release first, or nil. It fails if it has found none, and
// cannot tell whether the manifest exists.
func (s parentSearch) run(ctx context.Context, all []*ledger.Release) (_ *ledger.Release, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var found atomic.Pointer[ledger.Release]
	var g errgroup.Group
	g.SetLimit(peers.MaxParallelQueries)
	search := func(releases []*ledger.Release) {
		for _, r := range releases {
			if ctx.Err() != nil {
				return
			}
			g.Go(func() error {
				if s.isParent(ctx, r) {
					found.Store(r)
					cancel()
				}
				return nil
			})
		}
	}
	if len(all) <= recentParents {
		search(all)
	} else {
		// The check starts halfway: most searches have ended by then, and the others need not wait for it.
		search(all[:recentParents/2])
		exists := false
		var check sync.WaitGroup
		if ctx.Err() == nil {
			check.Go(func() { exists, err = s.exists(ctx) })
		}
		search(all[recentParents/2 : recentParents])
		check.Wait()
		if exists {
			search(all[recentParents:])
		}
	}
	_ = g.Wait() // no goroutine fails
	if parent := found.Load(); parent != nil {
		return parent, nil
	}
	return nil, err
}

const (
	// bystanderWait is how long peers that are not known to hold the author's log have to send the manifest.
	bystanderWait = 500 * time.Millisecond
	// holderWait limits the search for the holders of the author's log, and the wait for their answers.
	holderWait = 10 * time.Second
)

// An existenceCheck asks peers whether they have a manifest.
type existenceCheck struct {
	// holders yields the other nodes that announce the author's log.
	holders func(context.Context) iter.Seq[peer.ID]
	// eachPeer calls its argument for the connected peers, and returns when those calls have.
	eachPeer func(context.Context, func(peer.ID))
	// ping fails soon if a peer has left, which its records in the DHT do not show.
	ping func(context.Context, peer.ID) error
	// request returns nil if a peer has sent the manifest.
	request func(context.Context, peer.ID) error
}

// run reports whether a peer has the manifest. It fails if there are holders, but none of them answers.
func (c existenceCheck) run(ctx context.Context) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, holderWait)
	defer cancel()
	var exists, hasHolder, hasAnswer atomic.Bool
	ask := func(ctx context.Context, p peer.ID) error {
		err := c.request(ctx, p)
		if err == nil {
			exists.Store(true)
			cancel()
		}
		return err
	}
	var wg sync.WaitGroup
	wg.Go(func() {
		ctx, cancel := context.WithTimeout(ctx, bystanderWait)
		defer cancel()
		c.eachPeer(ctx, func(p peer.ID) { _ = ask(ctx, p) }) // their silence means nothing
	})
	for p := range c.holders(ctx) {
		hasHolder.Store(true)
		wg.Go(func() {
			asking, stop := context.WithCancel(ctx)
			defer stop()
			wg.Go(func() {
				if err := c.ping(asking, p); err != nil {
					stop()
				}
			})
			if err := ask(asking, p); peers.IsRefusal(err) {
				hasAnswer.Store(true)
			}
		})
	}
	wg.Wait()
	if !exists.Load() && hasHolder.Load() && !hasAnswer.Load() {
		return false, api.ErrNoHolderAnswers
	}
	return exists.Load(), nil
}
