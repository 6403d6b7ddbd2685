package patchcache

import (
	"context"
	"sync"
	"time"

	"github.com/dockchains/dockchain/node/store/blobs"
)

// linger is how long patches wait after a hold. A push has pauses between its requests, and a job often publishes again.
const linger = time.Second

// A Scheduler keeps the work on patches from slowing down other work. All networks of a node share one.
type Scheduler struct {
	making, restoring chan struct{} // semaphores: one of each at a time
	scratch           blobs.ScratchSet

	mu       sync.Mutex
	holds    int
	resumeAt time.Time
}

// NewScheduler returns a Scheduler.
func NewScheduler() *Scheduler {
	return &Scheduler{making: make(chan struct{}, 1), restoring: make(chan struct{}, 1)}
}

// Scratch returns the set with which the blob stores of all networks must be opened, so that a write in one network can
// take the scratch space of another.
func (s *Scheduler) Scratch() *blobs.ScratchSet { return &s.scratch }

// Hold suspends the making of patches until release is called, because somebody waits for a publish or a push.
func (s *Scheduler) Hold() (release func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.holds++
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.holds--
		s.resumeAt = time.Now().Add(linger)
	}
}

// delay returns how long the making of patches must at least wait.
func (s *Scheduler) delay() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.holds > 0 {
		return linger
	}
	return max(time.Until(s.resumeAt), 0)
}

// acquire takes a semaphore, unless ctx ends first.
func acquire(ctx context.Context, semaphore chan struct{}) (release func(), _ error) {
	select {
	case semaphore <- struct{}{}:
		return func() { <-semaphore }, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}
