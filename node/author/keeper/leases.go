package keeper

import (
	"context"
	"sync"
	"time"

	"github.com/dockchains/dockchain/ledger"
)

// leaseTTL is how long a signer that has frozen holds up the others.
const leaseTTL = 10 * time.Second

// leases gives the signers of each followed author their turns, first come first served.
type leases struct {
	mu    sync.Mutex
	turns map[ledger.AuthorID]chan struct{} // full while the lease is taken
}

// take waits for author's lease. It ends after leaseTTL, or when release is called.
func (l *leases) take(ctx context.Context, author ledger.AuthorID) (release func(), err error) {
	l.mu.Lock()
	if l.turns[author] == nil {
		l.turns[author] = make(chan struct{}, 1)
	}
	turn := l.turns[author]
	l.mu.Unlock()
	select {
	case turn <- struct{}{}:
	case <-ctx.Done():
		return func() {}, context.Cause(ctx)
	}
	release = sync.OnceFunc(func() { <-turn })
	time.AfterFunc(leaseTTL, release)
	return release, nil
}
