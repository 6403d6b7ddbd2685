package transfers

import (
	"sync"
	"time"
)

// maxCooldowns bounds the subjects remembered.
const maxCooldowns = 256

// Cooldown are those who did not answer of late, and are left alone for a while.
type Cooldown struct {
	mu    sync.Mutex
	until map[string]time.Time
}

// Active reports whether somebody is left alone now.
func (q *Cooldown) Active(who string, now time.Time) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return now.Before(q.until[who])
}

// Set leaves somebody alone until a time; with a zero one no more.
func (q *Cooldown) Set(who string, until time.Time) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.until == nil || len(q.until) >= maxCooldowns {
		q.until = map[string]time.Time{}
	}
	q.until[who] = until
}
