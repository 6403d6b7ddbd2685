package transfers

import (
	"context"
	"sync"
	"time"
)

// A Stall is an idle timeout: it cancels a context if Progressed is not called in time.
type Stall struct {
	timeout time.Duration
	Cancel  context.CancelCauseFunc

	mu     sync.Mutex
	timer  *time.Timer
	paused func() bool // suspends the timeout while it returns true; may be nil
}

// NewStall returns a Stall and a context that is canceled with cause after the given time without progress.
func NewStall(parent context.Context, after time.Duration, cause error) (*Stall, context.Context) {
	ctx, cancel := context.WithCancelCause(parent)
	s := &Stall{timeout: after, Cancel: cancel}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.timer = time.AfterFunc(after, func() {
		s.mu.Lock()
		paused := s.paused
		s.mu.Unlock()
		if paused != nil && paused() { // may ask peers
			if ctx.Err() == nil {
				s.timer.Reset(after)
			}
			return
		}
		cancel(cause)
	})
	return s, ctx
}

// Progressed restarts the idle timeout.
func (s *Stall) Progressed() { s.timer.Reset(s.timeout) }

// Stop stops the timer without canceling the context.
func (s *Stall) Stop() { s.timer.Stop() }

// PauseWhile suspends the timeout while paused returns true. Passing nil removes the condition.
func (s *Stall) PauseWhile(paused func() bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.paused = paused
}
