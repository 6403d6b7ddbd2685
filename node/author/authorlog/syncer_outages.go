package authorlog

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/retry"
)

const (
	// onlinePoll is how often a node checks whether it is offline, and so misses gossip.
	onlinePoll = 5 * time.Second
	// minSuspend is the shortest time between two checks that counts as a suspend.
	minSuspend = 4 * onlinePoll
)

// outages counts the times when the node had no peers, had only neighbours, or was suspended. What it learned before
// may be outdated. A time with only neighbours counts when it ends, because in an air gap it never does.
type outages struct {
	mu       sync.Mutex
	count    int
	checked  time.Time
	isolated bool // the node had only neighbours at the last check
}

// check returns a number that differs from all results before the latest outage. It is never 0.
func (o *outages) check(hasPeers, hasOutside bool) int {
	o.mu.Lock()
	defer o.mu.Unlock()
	now := time.Now().Round(0) // only the wall clock advances while a laptop sleeps
	if !hasPeers || (o.isolated && hasOutside) || now.Sub(o.checked) > minSuspend {
		o.count++
	}
	o.checked, o.isolated = now, hasPeers && !hasOutside
	return o.count
}

// OnlinePeriod identifies the time since the latest outage. It is never 0.
func (syncer *Syncer) OnlinePeriod() int {
	connected := syncer.deps.Net.Connected()
	hasOutside := syncer.deps.Router != nil && slices.ContainsFunc(connected, syncer.deps.Router.IsOutside)
	return syncer.outages.check(len(connected) > 0, hasOutside)
}

// HasPeers reports whether any peer is connected.
func (syncer *Syncer) HasPeers() bool { return len(syncer.deps.Net.Connected()) > 0 }

// OnDisconnect records the loss of the last peer, however soon the next one connects.
func (syncer *Syncer) OnDisconnect(peer.ID) { syncer.OnlinePeriod() }

func (syncer *Syncer) watchOutages(ctx context.Context) {
	for retry.Sleep(ctx, onlinePoll) {
		syncer.OnlinePeriod()
	}
}

// whileOnline calls update when the node comes online or becomes partial, again after settleTime, and then at every
// interval.
func (syncer *Syncer) whileOnline(ctx context.Context, interval time.Duration, update func(context.Context)) {
	var wait, next time.Duration
	for period, wasPartial := 0, false; retry.Sleep(ctx, onlinePoll); {
		if now, isPartial := syncer.OnlinePeriod(), syncer.deps.Quotas.Partial(); now != period || isPartial != wasPartial {
			period, wasPartial, wait, next = now, isPartial, 0, settleTime
		}
		if wait -= onlinePoll; wait <= 0 && syncer.HasPeers() {
			update(ctx)
			wait, next = next, interval
		}
	}
}
