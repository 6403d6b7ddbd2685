package transfers

import (
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/lru"
)

// maxCooldowns bounds the number of keys in a Cooldown.
const maxCooldowns = 256

// A Cooldown tracks hosts or peers that failed recently and should be avoided for a while.
// The zero value is ready to use.
type Cooldown struct {
	once  sync.Once
	until *lru.LRU[string, time.Time]
}

func (c *Cooldown) init() { c.until = lru.New[string, time.Time](maxCooldowns) }

// Active reports whether key is in its cooldown at the given time.
func (c *Cooldown) Active(key string, now time.Time) bool {
	c.once.Do(c.init)
	until, _ := c.until.Peek(key)
	return now.Before(until)
}

// Set puts key in a cooldown until the given time. The zero time ends the cooldown.
func (c *Cooldown) Set(key string, until time.Time) {
	c.once.Do(c.init)
	c.until.Set(key, until)
}
