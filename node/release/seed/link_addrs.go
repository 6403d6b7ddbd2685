package seed

import (
	"sync"
	"time"
)

// ownAddrsTTL is how long lists reuse this node's addresses.
const ownAddrsTTL = time.Second

// ownAddrs are this node's addresses for magnet links. Callers must not change the slices.
type ownAddrs struct{ libp2p, bittorrent []string }

// An addrCache remembers this node's addresses. Finding them asks the operating system about routes and interfaces,
// which costs more than all the rest of a list's row.
type addrCache struct {
	find func() (libp2p, bittorrent []string) // may be nil

	mu      sync.Mutex
	last    ownAddrs
	expires time.Time
}

// current finds the addresses again.
func (c *addrCache) current() ownAddrs {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.refresh()
	return c.last
}

// recent returns addresses that were found within ownAddrsTTL.
func (c *addrCache) recent() ownAddrs {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !time.Now().Before(c.expires) {
		c.refresh()
	}
	return c.last
}

// refresh replaces c.last. The caller holds mu.
func (c *addrCache) refresh() {
	if c.find != nil {
		c.last.libp2p, c.last.bittorrent = c.find()
	}
	c.expires = time.Now().Add(ownAddrsTTL)
}
