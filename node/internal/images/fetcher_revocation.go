package images

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// What an author takes back is given by nobody any more. To wait for it would take the
// whole time that a fetch has; so it is refused as soon as the author's log says so.

// authorCheckTimeout bounds the asking whether an author released a tag again: news of that come within
// moments anyway. A download that takes longer looks for what its author says by now.
const authorCheckTimeout = 250 * time.Millisecond

// isFinal reports whether to look further for a release of the target is in vain.
func (f *Fetcher) isFinal(t authorlog.Target, refused *errdefs.RejectedError) bool {
	return refused != nil && f.deps.Validator.IsFinal(t.Author, refused.Verdict)
}

// completeLog asks for the rest of a log that has a release of t and that a quota cut short. The node is about to use
// the author's image, so a larger quota applies. It reports whether there was such a log.
func (f *Fetcher) completeLog(ctx context.Context, t authorlog.Target) bool {
	releases, _ := f.localReleases(ctx, t) // findLocal reports errors
	for _, p := range releases {
		if author := p.Author(); f.deps.Validator.HasRejectedHead(author) {
			f.deps.Quotas.Touch(author, true)
			if _, err := f.deps.Syncer.Refresh(ctx, author); err != nil {
				f.log.Debug("log not refreshed", "author", author, "err", err)
			}
			return true
		}
	}
	return false
}

// findRenewed gives the release of a target that its author made after one that was
// taken back, or says why that one is refused.
func (f *Fetcher) findRenewed(ctx context.Context, t authorlog.Target, refused *errdefs.RejectedError) (*Candidate, error) {
	if t.IsByTag() { // other bytes, which a tag alone may mean
		ask, cancel := context.WithTimeout(ctx, authorCheckTimeout)
		defer cancel()
		if _, err := f.deps.Syncer.Refresh(ask, t.Author); err != nil && ask.Err() == nil {
			return nil, err
		}
	}
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	if next, err := f.deps.Catalog.FollowMoves(t); err != nil {
		return nil, err
	} else if next.Author != t.Author {
		return nil, errMoved
	}
	c, still, err := f.findLocal(ctx, t)
	if c != nil || err != nil {
		return c, err
	}
	if still != nil {
		refused = still
	}
	return nil, refused
}

// watchRevocation ends a download when the author of its release turns out to take it back:
// who fetches by a link may not have heard of the author before.
func (d *download) watchRevocation(ctx context.Context, t authorlog.Target, c *Candidate, refuse func(error)) {
	if !retry.Sleep(ctx, authorCheckTimeout) {
		return
	}
	claim := t.Claim(c.proved)
	claim.Tagged = false // a newer release of the tag is for the end to find out
	d.fetcher.deps.Syncer.Watch(ctx, c.Author, func() {
		if v := d.fetcher.deps.Validator.Verdict(ctx, claim); ctx.Err() == nil && d.fetcher.deps.Validator.IsFinal(c.Author, v) {
			refuse(&errdefs.RejectedError{Ref: t.Text, Verdict: v})
		}
	})
}
