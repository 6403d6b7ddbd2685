package fetch

import (
	"context"
	"errors"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// logHedgeDelay is how long the download of a log may take before another peer is lined up for it.
const logHedgeDelay = 500 * time.Millisecond

var errShortLog = errors.New("the peer's log ends before the release")

// ensureLog syncs the author's log up to the release, so that this node can prove the release to peers and notices
// later changes to the log.
func (f *Fetcher) ensureLog(ctx context.Context, c *Candidate, from *peers.Sources) error {
	defer f.deps.Quotas.State.MarkAwaited(c.Author)()
	hedge, release := from.Hedge(from.All, logHedgeDelay)
	defer release()
	ctx, giveUp := context.WithCancelCause(ctx)
	defer giveUp(nil)
	for {
		if ok, err := f.hasLog(c); ok || err != nil {
			return err
		}
		_, err := peers.First(ctx, hedge, func(ctx context.Context, p peer.ID) (struct{}, error) {
			err := f.deps.Syncer.CatchUpIfAlive(ctx, c.Author, p)
			if errors.Is(err, api.ErrOverQuota) || api.IsFull(err) {
				giveUp(err) // other peers would not help
			} else if ok, _ := f.hasLog(c); ok {
				err = nil
			} else if err == nil {
				err = errShortLog
			}
			recordFailure(ctx, from, p, err)
			return struct{}{}, err
		})
		if err == nil || ctx.Err() != nil {
			return err
		}
		if !retry.Sleep(ctx, peers.LookupInterval) {
			return errors.Join(context.Cause(ctx), err)
		}
	}
}

// hasLog reports whether enough of the author's log is stored to accept c.
func (f *Fetcher) hasLog(c *Candidate) (bool, error) {
	head, err := f.deps.Ledger.Head(c.Author)
	if api.IsNotFound(err) {
		return false, nil
	}
	return head.Size >= c.size, err
}
