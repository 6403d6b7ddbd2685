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
func (s *Sharer) Run(ctx context.Context) {
	every := s.deps.Transfers.PullConfig.Follow
	for retry.Sleep(ctx, every/scansPerInterval/2+rand.N(every/scansPerInterval+1)) {
		all, err := s.records("")
		if err != nil {
			s.log.Warn("cannot read what you share", "err", err)
		}
		for _, e := range all {
			if err := s.expireOld(ctx, e); err != nil {
				s.log.Warn("cannot stop sharing what a tag was", "name", e.name, "err", err)
			}
			if e.Follow && s.deps.Clock.Now().Sub(e.Checked).Abs() >= every-every/scansPerInterval && ctx.Err() == nil {
				s.poll(ctx, e)
			}
		}
	}
}

// poll asks what a tag is now, by HEAD, and shares that if it is new.
func (s *Sharer) poll(ctx context.Context, e shareEntry) {
	unlock, err := s.nameLocks.Lock(ctx, e.name)
	if err != nil {
		return
	}
	defer unlock()
	e, known, err := s.find(e.name, e.platform)
	if err == nil && known {
		err = s.pollLocked(ctx, e)
	}
	if ctx.Err() != nil || !known {
		return // the node stops, or it is not shared any more
	}
	if now, _, ferr := s.find(e.name, e.platform); ferr == nil {
		e = now
	}
	e.Checked, e.Failed = s.deps.Clock.Now().UTC(), ""
	if err != nil {
		e.Failed = err.Error()
		s.log.Warn("cannot share what a tag has become", "name", e.name, "err", err)
	}
	if err := s.put(e); err != nil {
		s.log.Warn("cannot save that a tag was checked", "name", e.name, "err", err)
	}
}

// pollLocked does so. The caller holds the name.
func (s *Sharer) pollLocked(ctx context.Context, e shareEntry) error {
	ref, err := upstream.ParseRef(e.name)
	if err != nil {
		return err
	}
	if s.deps.Upstream == nil {
		return errdefs.ErrOffline
	}
	asking, cancel := context.WithTimeoutCause(ctx, s.deps.Transfers.PullConfig.Patience, errdefs.ErrUpstream)
	d, err := s.deps.Upstream.Head(asking, ref)
	cancel()
	if err != nil {
		return errdefs.UpstreamError(err)
	}
	if said, err := s.describe(e); err == nil && said.Digest == d.String() {
		return nil
	}
	req := ShareRequest{Name: e.name, Follow: true, Platform: e.platform}
	if e.platform == allPlatforms {
		req.Platform, req.AllPlatforms = "", true
	}
	_, err = s.share(ctx, ref, req, transfers.Reporter(nil))
	return err
}

// expireOld lets go of what a tag was long ago.
func (s *Sharer) expireOld(ctx context.Context, e shareEntry) error {
	now := s.deps.Clock.Now()
	isOver := func(g seededImage) bool { return now.After(g.Until) }
	if !slices.ContainsFunc(e.Previous, isOver) {
		return nil
	}
	unlock, err := s.nameLocks.Lock(ctx, e.name)
	if err != nil {
		return err
	}
	defer unlock()
	e, known, err := s.find(e.name, e.platform)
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
	if err := s.put(e); err != nil {
		return err
	}
	return s.stopSeeding(ctx, over)
}
