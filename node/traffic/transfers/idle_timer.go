package transfers

import (
	"sync"
	"time"
)

// IdleTimer measures the time since data last arrived.
type IdleTimer struct {
	mu    sync.Mutex
	since time.Time
}

// Reset restarts the timer. Call it when data arrives.
func (s *IdleTimer) Reset() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.since = time.Now()
}

// Elapsed returns the time since the last Reset. If paused is set, it resets the timer first, so pauses do not count
// as idle time.
func (s *IdleTimer) Elapsed(paused bool) time.Duration {
	if paused {
		s.Reset()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return time.Since(s.since)
}
