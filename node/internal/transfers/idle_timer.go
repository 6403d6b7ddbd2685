package transfers

import (
	"sync"
	"time"
)

// IdleTimer is how long nothing has come.
type IdleTimer struct {
	mu    sync.Mutex
	since time.Time
}

// Reset begins it anew: something came.
func (s *IdleTimer) Reset() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.since = time.Now()
}

// Elapsed tells how long it is. In a pause nothing can come, so that does not count.
func (s *IdleTimer) Elapsed(paused bool) time.Duration {
	if paused {
		s.Reset()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return time.Since(s.since)
}
