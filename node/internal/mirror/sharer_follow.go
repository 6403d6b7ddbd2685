package mirror

import (
	"context"
	"math/rand/v2"
	"slices"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// scansPerInterval is how often in the time between two questions about a tag it is looked which are due.
const scansPerInterval = 12

// Run shares, until ctx ends, what followed tags become, and ends that what they were is given
// when its time is over. It looks soon after the start, and not at the same moment as others.
func (sharer *Sharer) Run(ctx context.Context) {
	every := sharer.deps.Transfers.PullConfig.Follow
	for retry.Sleep(ctx, every/scansPerInterval/2+rand.N(every/scansPerInterval+1)) {
		all, err := sharer.records("")
		if err != nil {
			sharer.log.Warn("cannot read what you share", "err", err)
		}
		for _, e := range all {
			if err := sharer.expireOld(ctx, e); err != nil {
				sharer.log.Warn("cannot stop sharing what a tag was", "name", e.name, "err", err)
			}
			if e.Follow && sharer.deps.Clock.Now().Sub(e.Checked).Abs() >= every-every/scansPerInterval && ctx.Err() == nil {
				sharer.poll(ctx, e)
			}
		}
	}
}

// poll asks what a tag is now, by HEAD, and shares that if it is new.
func (sharer *Sharer) poll(ctx context.Context, e shareEntry) {
	unlock, err := sharer.nameLocks.Lock(ctx, e.name)
	if err != nil {
		return
	}
	defer unlock()
	e, known, err := sharer.find(e.name, e.platform)
	if err == nil && known {
		err = sharer.pollLocked(ctx, e)
	}
	if ctx.Err() != nil || !known {
		return // the node stops, or it is not shared any more
	}
	if now, _, ferr := sharer.find(e.name, e.platform); ferr == nil {
		e = now
	}
	e.Checked, e.Failed = sharer.deps.Clock.Now().UTC(), ""
	if err != nil {
		e.Failed = err.Error()
		sharer.log.Warn("cannot share what a tag has become", "name", e.name, "err", err)
	}
	if err := sharer.put(e); err != nil {
		sharer.log.Warn("cannot save that a tag was checked", "name", e.name, "err", err)
	}
}

// pollLocked does so. The caller holds the name.
func (sharer *Sharer) pollLocked(ctx context.Context, e shareEntry) error {
	ref, err := upstream.ParseRef(e.name)
	if err != nil {
		return err
	}
	if sharer.deps.Upstream == nil {
		return errdefs.ErrOffline
	}
	asking, cancel := context.WithTimeoutCause(ctx, sharer.deps.Transfers.PullConfig.Patience, errdefs.ErrUpstream)
	d, err := sharer.deps.Upstream.Head(asking, ref)
	cancel()
	if err != nil {
		return errdefs.UpstreamError(err)
	}
	if said, err := sharer.describe(e); err == nil && said.Digest == d.String() {
		return nil
	}
	req := ShareRequest{Name: e.name, Follow: true, Platform: e.platform}
	if e.platform == allPlatforms {
		req.Platform, req.AllPlatforms = "", true
	}
	_, err = sharer.share(ctx, ref, req, transfers.Reporter(nil))
	return err
}

// expireOld lets go of what a tag was long ago.
func (sharer *Sharer) expireOld(ctx context.Context, e shareEntry) error {
	now := sharer.deps.Clock.Now()
	isOver := func(g seededImage) bool { return now.After(g.Until) }
	if !slices.ContainsFunc(e.Previous, isOver) {
		return nil
	}
	unlock, err := sharer.nameLocks.Lock(ctx, e.name)
	if err != nil {
		return err
	}
	defer unlock()
	e, known, err := sharer.find(e.name, e.platform)
	if err != nil || !known {
		return err
	}
	var over, left []seededImage
	for _, g := range e.Previous {
		if isOver(g) {
			over = append(over, g)
		} else {
			left = append(left, g)
		}
	}
	e.Previous = left
	if err := sharer.put(e); err != nil {
		return err
	}
	return sharer.stopSeeding(ctx, over)
}
