package fetch

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/network/peers"
)

const (
	// recentParents is how many releases are searched for a manifest that is not known to exist.
	recentParents = 256
	// minExistenceWait is the time that peers have to send the manifest, if the recent releases take less to search.
	minExistenceWait = 500 * time.Millisecond
)

// A parentSearch finds a multi-platform release that contains a manifest. Each release may cost a request, so older
// ones are searched only if the manifest exists.
type parentSearch struct {
	isParent func(context.Context, *ledger.Release) bool
	exists   func(context.Context) bool
}

// run returns a parent from all, which has the newest release first, or nil.
func (s parentSearch) run(ctx context.Context, all []*ledger.Release) *ledger.Release {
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
		checking, stop := context.WithCancel(ctx)
		defer stop()
		exists, deadline := false, time.Now().Add(minExistenceWait)
		var check sync.WaitGroup
		check.Go(func() { exists = checking.Err() == nil && s.exists(checking) })
		search(all[recentParents/2 : recentParents])
		defer time.AfterFunc(time.Until(deadline), stop).Stop()
		check.Wait()
		if exists {
			search(all[recentParents:])
		}
	}
	_ = g.Wait() // no goroutine fails
	return found.Load()
}
