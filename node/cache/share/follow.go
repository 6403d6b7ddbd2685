package share

import (
	"context"
	"math/rand/v2"
	"slices"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// scansPerInterval is how often per polling interval Run looks for shared tags that are due to be checked for a new
// image.
const scansPerInterval = 12

// Run keeps shared tags up to date until ctx ends. It polls the registries for the tags that the user chose to follow,
// shares their new images, and stops seeding expired ones. The first scan runs soon after startup. Scans are jittered
// so that nodes do not poll at once.
func (s *Sharer) Run(ctx context.Context) {
	every := s.deps.Transfers.PullConfig.Follow
	for retry.Sleep(ctx, every/scansPerInterval/2+rand.N(every/scansPerInterval+1)) {
		all, err := s.records("")
		if err != nil {
			s.log.Warn("cannot read the list of shared images", "err", err)
		}
		for _, e := range all {
			if err := s.expireOld(ctx, e); err != nil {
				s.log.Warn("cannot stop sharing a tag's previous image", "name", e.name, "err", err)
			}
			if e.Follow && s.deps.Clock.Now().Sub(e.Checked).Abs() >= every-every/scansPerInterval && ctx.Err() == nil {
				s.poll(ctx, e)
			}
		}
	}
}

// poll asks the registry, with a HEAD request, whether shared tag e points to a new image, and if so shares that
// image. It saves the outcome in the tag's record.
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
		return // the node is stopping, or the tag is no longer shared
	}
	if now, _, ferr := s.find(e.name, e.platform); ferr == nil {
		e = now
	}
	e.Checked, e.Failed = s.deps.Clock.Now().UTC(), ""
	if err != nil {
		e.Failed = err.Error()
		s.log.Warn("cannot share a tag's new image", "name", e.name, "err", err)
	}
	if err := s.put(e); err != nil {
		s.log.Warn("cannot save that a tag was checked", "name", e.name, "err", err)
	}
}

// pollLocked shares the tag's current image if it has changed. The caller holds the lock for e.name.
func (s *Sharer) pollLocked(ctx context.Context, e shareEntry) error {
	ref, err := upstream.ParseRef(e.name)
	if err != nil {
		return err
	}
	if s.deps.Registries == nil {
		return api.ErrOffline
	}
	asking, cancel := context.WithTimeoutCause(ctx, s.deps.Transfers.PullConfig.Patience, api.ErrUpstream)
	d, _, err := s.deps.Client.Head(asking, access.As(access.Local), ref)
	cancel()
	if err != nil {
		return api.UpstreamError(err)
	}
	if said, err := s.describe(e); err == nil && said.Digest == d.String() {
		return nil
	}
	req := api.ShareRequest{Name: e.name, Follow: true, Platform: e.platform}
	if e.platform == allPlatforms {
		req.Platform, req.AllPlatforms = "", true
	}
	_, err = s.share(ctx, ref, req, transfers.Reporter(nil))
	return err
}

// expireOld stops seeding the previous images of a tag once their retention period has ended.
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
