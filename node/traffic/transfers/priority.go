package transfers

import (
	"context"
	"sync"
	"time"
)

// maxYieldTime is the longest time that the syncing of author logs is delayed in favour of a user's request.
const maxYieldTime = 500 * time.Millisecond

// A Priority briefly delays background work when a user's request starts. Without it, a new node that fetches a magnet
// link would first sync all logs of the peer that it connects to. The zero value is ready to use.
type Priority struct {
	mu            sync.Mutex
	active        int           // foreground requests in progress
	free          chan struct{} // closed when background work may resume; nil if it is not delayed
	started       time.Time
	timer         *time.Timer
	cooldownUntil time.Time // background work is not delayed before this time, so it runs as long as it waited
}

// Foreground marks the start of work that a user is waiting for. Call done when it ends.
func (c *Priority) Foreground() (done func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.active++
	if now := time.Now(); c.free == nil && !now.Before(c.cooldownUntil) {
		free := make(chan struct{})
		c.free, c.started = free, now
		c.timer = time.AfterFunc(maxYieldTime, func() {
			c.mu.Lock()
			defer c.mu.Unlock()
			if c.free == free {
				c.end()
			}
		})
	}
	return sync.OnceFunc(func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.active--; c.active == 0 && c.free != nil {
			c.end()
		}
	})
}

func (c *Priority) end() {
	c.timer.Stop()
	close(c.free)
	c.free = nil
	now := time.Now()
	c.cooldownUntil = now.Add(now.Sub(c.started))
}

// Yield blocks while foreground work has priority, or until ctx ends.
func (c *Priority) Yield(ctx context.Context) {
	c.mu.Lock()
	free := c.free
	c.mu.Unlock()
	if free == nil {
		return
	}
	select {
	case <-free:
	case <-ctx.Done():
	}
}
