package notify

import (
	"context"
	"slices"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/query/views"
)

// Local pulls are frequent and need not be counted synchronously, so they are buffered in memory and written together.
// A crash loses at most one flush delay's worth. A clean shutdown, and every read of the statistics, flushes the
// buffer.

const (
	// flushDelay is how long pull events stay in memory before they are written to the database. The shorter
	// notifyDelay applies if a webhook subscribes to them.
	flushDelay  = time.Minute
	notifyDelay = time.Second
	// flushThreshold is the number of buffered pulls that triggers an immediate write.
	flushThreshold = 2000
)

// pullBuffer holds local registry events that are not written yet.
type pullBuffer struct {
	items     []item
	count     uint64 // sequence number of the most recently buffered event
	wait      time.Duration
	threshold int
	nonEmpty  chan struct{} // signalled when an event is added
	flushNow  chan struct{} // signalled to request an immediate write
	noRefs    bool          // true if no webhook wants a manifest's list of descriptors in its events
}

func newPullBuffer(cfg Config) pullBuffer {
	g := pullBuffer{
		wait:      flushDelay,
		threshold: max(min(flushThreshold, cfg.Pulls/2), 1),
		nonEmpty:  make(chan struct{}, 1),
		flushNow:  make(chan struct{}, 1),
		noRefs:    true,
	}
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

// queue buffers a local event for a later write, or drops it if the buffer is full.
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

// requeuePulls puts pulls back at the front of the buffer after a failed write.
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

// flushPulls writes the buffered pulls, if any.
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

// flushForRead writes the buffered pulls so that a reader sees current statistics. A failure is only logged.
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
