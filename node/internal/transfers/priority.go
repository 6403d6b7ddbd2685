package transfers

import (
	"context"
	"sync"
	"time"
)

// maxYieldTime is how long the comparison of logs stands back at most.
const maxYieldTime = 500 * time.Millisecond

// A Priority has what nobody waits for stand back at the beginning of what somebody does:
// a new node that is given a link connects to a peer, and would else first take in all the
// logs that the peer has. The zero value is ready.
type Priority struct {
	mu            sync.Mutex
	active        int           // who have begun something
	free          chan struct{} // closed when it is over; nil: nobody stands back
	started       time.Time
	timer         *time.Timer
	cooldownUntil time.Time // for as long as others stood back, they do not again
}

// Foreground begins something that somebody waits for.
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

// Yield waits until nobody is to be let pass, or ctx ends.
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
