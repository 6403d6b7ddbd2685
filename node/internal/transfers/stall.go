package transfers

import (
	"context"
	"sync"
	"time"
)

// Stall ends a context with a cause when progressed is not called for a while.
type Stall struct {
	timeout time.Duration
	Cancel  context.CancelCauseFunc

	mu     sync.Mutex
	timer  *time.Timer
	paused func() bool // while that is so, nothing can progress; nil: never
}

// NewStall ends a context with cause when nothing progressed for a while.
func NewStall(parent context.Context, after time.Duration, cause error) (*Stall, context.Context) {
	ctx, cancel := context.WithCancelCause(parent)
	s := &Stall{timeout: after, Cancel: cancel}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.timer = time.AfterFunc(after, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.paused != nil && s.paused() {
			if ctx.Err() == nil {
				s.timer.Reset(after)
			}
			return
		}
		cancel(cause)
	})
	return s, ctx
}

// Progressed puts the end off.
func (s *Stall) Progressed() { s.timer.Reset(s.timeout) }

// Stop ends the watch without ending the context.
func (s *Stall) Stop() { s.timer.Stop() }

// PauseWhile keeps the context from ending while something is so; nil ends that.
func (s *Stall) PauseWhile(so func() bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.paused = so
}
