package lazypull

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// A layer of another registry is stranded if no member sends it and the registry refuses it, usually for want of the
// client's login. The mount service then removes its images from containerd, so that the next pull brings a login. The
// layer stays mounted and the node keeps trying, so running containers recover too.

// strandedAfter is how long a download must be refused. A member that merely restarts is back by then.
const strandedAfter = 2 * time.Minute

// A refusalStreak describes the latest attempts to download a layer, if all were refused without progress.
type refusalStreak struct {
	since      time.Time
	downloaded int64
	isStranded bool
}

// requesterOf returns the requester of the latest pull of c from its repository, or the node itself after a restart.
// other is the newest pull of c from another repository, or nil.
func (s *Starter) requesterOf(c *pendingLayer) (who access.Requester, other *mountPlan) {
	s.mu.Lock()
	defer s.mu.Unlock()
	who = access.As(access.Local)
	for _, p := range s.pulls {
		switch {
		case !p.isUpstream() || !p.lists(blobOf(c.Mount)):
		case p.name == c.repo:
			who = p.who
		default:
			other = p.mountPlan
		}
	}
	return who, other
}

func (p *mountPlan) lists(blob digest.Digest) bool {
	return slices.ContainsFunc(p.layers, func(l *layer) bool { return blobOf(l.Mount) == blob })
}

// finishDownload makes one attempt to download the blob of c, a layer of another registry.
func (s *Starter) finishDownload(ctx context.Context, c *pendingLayer) error {
	who, other := s.requesterOf(c)
	err := s.deps.Upstream.CacheMounted(ctx, who, c.repo, blobOf(c.Mount))
	if !s.isPending(c) {
		return nil // the attempt was for other layers of the image
	}
	if isRefused(err) && other != nil && s.deps.Upstream.CacheBlob(ctx, other.who, other.name, blobOf(c.Mount)) == nil {
		err = nil
	}
	downloaded, _ := s.downloaded(c)
	s.mu.Lock()
	defer s.mu.Unlock()
	switch streak := c.refusals; {
	case !isRefused(err):
		s.setRefusals(c, refusalStreak{})
	case streak.since.IsZero() || downloaded > streak.downloaded:
		s.setRefusals(c, refusalStreak{since: time.Now(), downloaded: downloaded})
	case time.Since(streak.since) >= strandedAfter:
		streak.isStranded = true
		s.setRefusals(c, streak)
		return fmt.Errorf("no member sends it, so pull it again: %w", err)
	}
	return err
}

func isRefused(err error) bool {
	_, isBlocked := errors.AsType[*api.RejectedError](err)
	return isBlocked || errors.Is(err, api.ErrUpstreamDenied) || errors.Is(err, api.ErrNotFound)
}

// setRefusals tells the mount service if c becomes stranded, or no longer is. The caller holds mu.
func (s *Starter) setRefusals(c *pendingLayer, streak refusalStreak) {
	changed := streak.isStranded != c.refusals.isStranded
	if c.refusals = streak; changed {
		s.replan()
	}
}

// forgetRefusals gives the layers of a new pull another chance, before containerd lists its image. The caller holds mu.
func (s *Starter) forgetRefusals(p *mountPlan) {
	for _, c := range s.pending {
		if p.lists(blobOf(c.Mount)) {
			s.setRefusals(c, refusalStreak{})
		}
	}
}
