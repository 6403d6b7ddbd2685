package p2p

import (
	"context"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/multiformats/go-multihash"

	"github.com/dockchains/dockchain/internal/lru"
)

// copyTracker tracks other nodes that run with this node's key.
type copyTracker struct {
	instance instanceID
	claims   atomic.Pointer[func() Claim]
	toQuery  chan peer.ID // peers to ask whether another node runs with this node's key
	// selfAddrs has the addresses at which this process has answered, as through NAT. Asking there again would never
	// end, because each closed connection starts another join round.
	selfAddrs *lru.LRU[string, bool]

	mu      sync.Mutex
	pending map[challenge]*copyQuery // pending requests that ask peers for other nodes with this node's key
	seen    map[instanceID]Copy
	lan     map[peer.ID]peer.AddrInfo // LAN nodes that run with this node's key, by per-process ID
}

// alias returns a substitute peer ID, derived from the random ID that this process picked at startup. It distinguishes
// nodes that run with the same key, and so have the same real peer ID.
func (c *copyTracker) alias() peer.ID {
	id, err := multihash.Sum(c.instance[:], multihash.SHA2_256, -1)
	if err != nil {
		return "" // unreachable: SHA-256 is always supported
	}
	return peer.ID(id)
}

func newCopyTracker() *copyTracker {
	return &copyTracker{
		instance: newInstanceID(), toQuery: make(chan peer.ID, 64),
		pending: map[challenge]*copyQuery{}, seen: map[instanceID]Copy{},
		lan: map[peer.ID]peer.AddrInfo{}, selfAddrs: lru.New[string, bool](maxNamed),
	}
}

// enqueue schedules a request that asks peer id whether another node runs with this node's key.
func (c *copyTracker) enqueue(id peer.ID) {
	select {
	case c.toQuery <- id:
	default: // queue full; SeekCopies queries peers before anything is signed
	}
}

// refresh updates what the peer by reports about copies. It calls request, which must add the copies that the peer
// names, and then forgets the peer's earlier reports.
//
// The peer leaves out connections that do not respond within instanceTimeout. A response that took that long may
// therefore lack a running copy, so it removes nothing unless it is the last attempt.
func (c *copyTracker) refresh(ctx context.Context, by peer.ID, request func(context.Context) error) error {
	for attempt := 1; ctx.Err() == nil; attempt++ {
		start := time.Now()
		attemptCtx, cancel := context.WithTimeout(ctx, copiesTimeout)
		err := request(attemptCtx)
		cancel()
		if time.Since(start) >= instanceTimeout && attempt < maxCopyAttempts {
			continue
		}
		if err == nil {
			c.forget(by, start)
		}
		return err
	}
	return ctx.Err()
}

// add records a report of a copy, and reports whether the copy is new.
func (c *copyTracker) add(instance instanceID, report Copy) (isNew bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, known := c.seen[instance]
	c.seen[instance] = report
	return !known
}

// forget removes the copies that the peer by last reported before the given time. Later reports stay, because
// responses to concurrent requests may arrive in any order.
func (c *copyTracker) forget(by peer.ID, before time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.seen, func(_ instanceID, s Copy) bool { return s.By == by && s.Seen.Before(before) })
}

// seenBy reports whether peer id has told this node about another node that runs with the same key.
func (c *copyTracker) seenBy(id peer.ID) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range c.seen {
		if s.By == id {
			return true
		}
	}
	return false
}
