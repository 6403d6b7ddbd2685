package fetch

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// A magnet link without an author identifies only content. Anyone can sign a release for its infohash, including a
// release with wrong or unavailable content. A fetch of such a link therefore tries one release after another, until
// the downloaded content matches one.

const (
	// alternativeTimeout limits the search for another author's release of a magnet link's image, after fetching one
	// author's release has failed.
	alternativeTimeout = 5 * time.Second
	// alternativeIdleTimeout is how long a download by magnet link may be idle before the fetch tries another author's
	// release of the same image, if one exists.
	alternativeIdleTimeout = 10 * time.Second
)

// errContentUnavailable cancels the download of a release that no peer is serving.
var errContentUnavailable = errors.New("no node has the content of this release")

// findAndObtain finds a release of t and downloads its content. For a magnet link without an author, it tries other
// releases if the content is unavailable or wrong. stall is the fetch's idle timer, which progress resets.
func (f *Fetcher) findAndObtain(
	ctx context.Context, t authorlog.Target, req approvalRequest, lease *blobs.Lease, stall *transfers.Stall,
	report func(api.Progress),
) (*Candidate, *fetchResult, error) {
	defer f.deps.Syncer.OnLogProgress(t, stall.Progressed)()
	var refused *api.RejectedError // the latest rejection of a release
	var rejectedAuthors, unavailableAuthors []ledger.AuthorID
	superseded := 0
	for first := true; ; first = false {
		report(api.Progress{Step: "find", Item: t.Text})
		t.SkipAuthors = slices.Concat(rejectedAuthors, unavailableAuthors)
		c, err := f.findAlternative(ctx, t)
		if next, moved := f.followNewMoves(ctx, t, err); moved {
			t = next
			continue
		}
		switch {
		case err == nil:
		case unavailableAuthors != nil && ctx.Err() == nil:
			unavailableAuthors = nil // retry these authors: their content may be available now
			continue
		case refused == nil && errors.Is(err, api.ErrTimeout) && req.Timeout > defaultTimeout && ctx.Err() == nil:
			continue // with a long timeout, keep waiting for the author's log
		case refused != nil:
			return nil, nil, refused
		default:
			return nil, nil, err
		}
		if first {
			stall.Progressed()
		}
		t.SkipAuthors = slices.Concat(rejectedAuthors, []ledger.AuthorID{c.Author})
		c.addTo(lease)
		got, err := f.tryCandidate(ctx, t, c, req, stall, report)
		switch {
		case api.IsSuperseded(err) && superseded < api.MaxSupersededRetries:
			superseded++
		case !t.IsAnyAuthor() || c.refused:
			return c, got, err
		case errors.Is(err, errContentUnavailable) && ctx.Err() == nil:
			unavailableAuthors = append(unavailableAuthors, c.Author)
		case errors.As(err, &refused):
			rejectedAuthors = append(rejectedAuthors, c.Author)
		default:
			return c, got, err
		}
	}
}

// findAlternative returns a valid release of t. If t.SkipAuthors lists authors whose releases were already tried, it
// searches for at most alternativeTimeout.
func (f *Fetcher) findAlternative(ctx context.Context, t authorlog.Target) (*Candidate, error) {
	if len(t.SkipAuthors) > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, alternativeTimeout)
		defer cancel()
	}
	return f.Find(ctx, t)
}

// hasAlternative reports whether t has a release by an author who is not in t.SkipAuthors.
func (f *Fetcher) hasAlternative(ctx context.Context, t authorlog.Target) bool {
	_, err := f.findAlternative(ctx, t)
	return err == nil
}

// tryCandidate checks the trust rules for c and downloads its content. It abandons an idle download early if an author
// outside t.SkipAuthors has another release of t. overall is the idle timer of the whole fetch, which progress resets.
func (f *Fetcher) tryCandidate(
	ctx context.Context, t authorlog.Target, c *Candidate, req approvalRequest, overall *transfers.Stall,
	report func(api.Progress),
) (*fetchResult, error) {
	done := f.deps.Transfers.Fetches.Begin(t.Text, c.Release.Size)
	defer done.End()
	own, outer := overall, ctx
	var moves atomic.Int64
	if t.IsAnyAuthor() {
		own, ctx = transfers.NewStall(ctx, alternativeIdleTimeout, errContentUnavailable)
		defer own.Cancel(nil)
		own.PauseWhile(func() bool {
			before := moves.Load()
			return f.deps.Pause.Active() || !f.hasAlternative(ctx, t) || moves.Load() > before
		})
	}
	overall.PauseWhile(f.deps.Pause.Active)
	defer overall.PauseWhile(nil)
	grown := transfers.OnAdvance(func() {
		moves.Add(1)
		overall.Progressed()
		own.Progressed()
	})
	onProgress := func(p api.Progress) {
		grown(p)
		done.Update(p)
		report(p)
	}
	orUnavailable := func(err error) error {
		if err != nil && errors.Is(context.Cause(ctx), errContentUnavailable) {
			return errors.Join(errContentUnavailable, err)
		}
		return err
	}
	err := f.fetchParentIndex(ctx, c, onProgress)
	if err == nil {
		c.name, err = f.localName(ctx, t, c.NamedImage)
	}
	if err == nil {
		err = req.checkApproved(ctx, c)
	}
	if err != nil {
		return nil, orUnavailable(err)
	}
	report(api.Progress{
		Step:  "find",
		Item:  t.Text,
		Found: &api.FoundImage{Ref: c.Ref(f.deps.Catalog), Digest: c.Release.Image.Digest, Size: c.Release.Size},
	})
	pick, err := seed.PickPlatform(req.Platform)
	if err != nil {
		return nil, err
	}
	export := f.newStreamingExport(outer, req.FetchRequest, c, report)
	got, err := f.ensureContent(ctx, t, c, pick, exportHooks(export), req.OnlyCached, onProgress)
	err = orUnavailable(err)
	export.FetchDone(err)
	if err != nil {
		return nil, err
	}
	got.export = export
	return got, nil
}
