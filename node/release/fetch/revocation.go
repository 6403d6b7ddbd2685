package fetch

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// No node serves a revoked image, so its download would only time out. A fetch therefore fails as soon as the author's
// log shows the revocation.

// authorCheckTimeout limits the log refresh that checks whether a revoked tag was released again. It is short because
// gossip delivers new releases quickly anyway. It is also the delay before a download starts watching for revocations.
const authorCheckTimeout = 250 * time.Millisecond

// isFinal reports whether the rejection is definitive, so that searching for other releases of t is pointless.
func (f *Fetcher) isFinal(t authorlog.Target, refused *api.RejectedError) bool {
	return refused != nil && f.deps.Validator.IsFinal(t.Author, refused.Verdict)
}

// completeLog fetches the missing entries of a log that has a release of t, if syncing had stopped at this node's
// quota for that author's log. It first records that this node uses the author's images, which raises that quota. It
// reports whether it found such a log.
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

// findRenewed looks for a newer release of t that replaces a revoked one. If there is none, it returns refused, the
// error with which the revoked release was rejected.
func (f *Fetcher) findRenewed(
	ctx context.Context, t authorlog.Target, refused *api.RejectedError,
) (*Candidate, error) {
	if t.IsByTag() { // only a tag can point to new content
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

// watchRevocation calls refuse if the release turns out to be revoked during the download. A fetch by magnet link can
// start before the author's log is known.
func (d *download) watchRevocation(ctx context.Context, t authorlog.Target, c *Candidate, refuse func(error)) {
	if !retry.Sleep(ctx, authorCheckTimeout) {
		return
	}
	claim := t.Claim(c.proved)
	claim.Tagged = false // the final check detects a newer release of the tag
	d.fetcher.deps.Syncer.Watch(ctx, c.Author, func() {
		if v := d.fetcher.deps.Validator.Verdict(ctx, claim); ctx.Err() == nil && d.fetcher.deps.Validator.IsFinal(c.Author, v) {
			refuse(&api.RejectedError{Ref: t.Text, Verdict: v})
		}
	})
}

// startNoticeCheck starts to ask the DHT about the author of c. check waits for the answer, and returns an error if the
// release is revoked.
func (f *Fetcher) startNoticeCheck(t authorlog.Target, c *Candidate) (check func(context.Context) error) {
	wait, claim := f.deps.Syncer.StartLookUp(c.Author), t.Claim(c.proved)
	claim.Tagged = false // the final check detects a newer release of the tag
	return func(ctx context.Context) error {
		wait(ctx)
		if v := f.deps.Validator.Verdict(ctx, claim); ctx.Err() == nil && f.deps.Validator.IsFinal(c.Author, v) {
			return &api.RejectedError{Ref: t.Text, Verdict: v}
		}
		return context.Cause(ctx)
	}
}

// checkFirstUse checks the notices of a release that needs no download, if its image came from another author. The
// node keeps the notices of the authors that it uses current, so their cached pulls do not wait.
func (f *Fetcher) checkFirstUse(ctx context.Context, t authorlog.Target, c *Candidate) error {
	if c.Author == f.deps.Me.ID || f.deps.Quotas.IsInUse(c.Author) {
		return nil
	}
	return f.startNoticeCheck(t, c)(ctx)
}
