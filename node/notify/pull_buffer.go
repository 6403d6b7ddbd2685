package notify

import (
	"context"
	"slices"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/internal/views"
)

// Nobody waits for a pull of our registry to be counted, and there are many: they are
// gathered in memory, and many of them cost one write of the records that they share.
// A kill loses those of the time given here; a stop none, and whoever looks at the
// statistics finds all of them.

const (
	// flushDelay is how long pulls wait to be written with others, and notifyDelay the
	// same where an endpoint is told of them.
	flushDelay  = time.Minute
	notifyDelay = time.Second
	// flushThreshold are written at once.
	flushThreshold = 2000
)

// pullBuffer are events of our registry that are not written yet.
type pullBuffer struct {
	items     []item
	count     uint64 // of all that ever were in it
	wait      time.Duration
	threshold int
	nonEmpty  chan struct{} // has an element once there is an event
	flushNow  chan struct{} // has one when they are to be written now
	noRefs    bool          // nobody is told what a manifest refers to
}

func newPullBuffer(cfg Config) pullBuffer {
	g := pullBuffer{wait: flushDelay, threshold: max(min(flushThreshold, cfg.Pulls/2), 1), nonEmpty: make(chan struct{}, 1), flushNow: make(chan struct{}, 1), noRefs: true}
	for _, ep := range cfg.Endpoints {
		if !ep.Disabled && !slices.Contains(ep.IgnoredActions, views.ActionPull) {
			g.wait = notifyDelay
		}
		g.noRefs = g.noRefs && !ep.References
	}
	return g
}

func (g *pullBuffer) drain() []item {
	items := g.items
	g.items = nil
	return items
}

// queue puts an event of our registry among those that are written when there is
// time.
func (s *Service) queue(it item) {
	g := &s.pulls
	if g.noRefs && it.event.Target.kind() != kindIndex {
		it.event.Target.References = nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(g.items) >= s.cfg.Pulls {
		s.counts.dropped.Add(1)
		return
	}
	if !it.tried {
		g.count++
		it.number = g.count
	}
	g.items = append(g.items, it)
	wake(g.nonEmpty)
	if it.tried || len(g.items) >= g.threshold {
		wake(g.flushNow)
	}
}

// requeuePulls queues pulls again that were not written, before those that came
// meanwhile.
func (s *Service) requeuePulls(pulls []item) {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := slices.Concat(pulls, s.pulls.items)
	if n := len(all) - s.cfg.Pulls; n > 0 {
		s.counts.dropped.Add(int64(n))
		all = all[:s.cfg.Pulls]
	}
	s.pulls.items = all
}

// flushPulls writes those that wait, if there are any.
func (s *Service) flushPulls() error {
	s.mu.Lock()
	n := len(s.pulls.items)
	s.mu.Unlock()
	if n == 0 {
		return nil
	}
	return s.commit(&job{})
}

// runPullWriter flushes buffered pulls until ctx is done, and once more before it returns.
func (s *Service) runPullWriter(ctx context.Context) {
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
			continue
		case <-s.pulls.nonEmpty:
		}
		select {
		case <-ctx.Done():
			continue
		case <-s.pulls.flushNow:
		case <-time.After(s.pulls.wait):
		}
		if err := s.flushPulls(); err != nil {
			s.log.Warn("cannot count pulls yet", "err", err)
			retry.Sleep(ctx, time.Second)
			wake(s.pulls.nonEmpty)
			wake(s.pulls.flushNow)
		}
	}
	if err := s.flushPulls(); err != nil {
		s.log.Warn("cannot count the last pulls", "err", err)
	}
}

// flushForRead has the statistics complete for whoever reads them. Where nothing can be
// written they are as they were.
func (s *Service) flushForRead() {
	if err := s.flushPulls(); err != nil {
		s.log.Warn("cannot count pulls yet", "err", err)
	}
}

func wake(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
