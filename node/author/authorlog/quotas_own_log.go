package authorlog

import (
	"context"
	"fmt"
	"sync"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/ledger/quota"
)

// warnRatio is how much of its quota on other nodes this node's log may use before the user is warned.
const warnRatio = 0.8

// ownUsage caches the size of this node's own log. It is tracked apart from other authors' logs, because those may be
// evicted and this one may not.
type ownUsage struct {
	mu  sync.Mutex
	log quota.Log
}

// OwnLogWarning returns a warning if this node's log is close to the quota that other nodes give it, or "".
func (q *Quotas) OwnLogWarning(ctx context.Context) string {
	return q.OwnLogWarningAt(ctx, quota.Room{})
}

// OwnLogWarningAt is [Quotas.OwnLogWarning] for a log of at least this size, which need not be stored.
func (q *Quotas) OwnLogWarningAt(ctx context.Context, size quota.Room) string {
	if q.deps.Catalog.IsPrivate() {
		return "" // members have no quotas
	}
	own, err := q.measureOwn(ctx)
	if err != nil {
		q.log.Debug("cannot measure this node's log", "err", err)
		return ""
	}
	if own.Entries < size.Entries {
		own.Entries, own.Bytes = size.Entries, size.Bytes
	}
	// Other nodes' settings are unknown. Most have the defaults, and those of one team have this node's.
	if text := quotaWarning(own, quota.Config{}.WithDefaults()); text != "" {
		return text
	}
	return quotaWarning(own, q.State.Config())
}

func (q *Quotas) measureOwn(ctx context.Context) (quota.Log, error) {
	q.own.mu.Lock()
	defer q.own.mu.Unlock()
	head, err := q.deps.Ledger.Head(q.deps.Me.ID)
	if err != nil {
		return quota.Log{}, err
	}
	if q.own.log.Entries > int64(head.Size) { // a recovery replaced the log
		q.own.log = quota.Log{}
	}
	err = q.countEntries(ctx, q.deps.Me.ID, &q.own.log, head.Size)
	return q.own.log, err
}

func quotaWarning(l quota.Log, cfg quota.Config) string {
	isNear := func(r quota.Room) bool {
		return r != quota.Room{} &&
			(float64(l.Entries) >= warnRatio*float64(r.Entries) || float64(l.Bytes) >= warnRatio*float64(r.Bytes))
	}
	room, effect := cfg.Allowance(l.WorkBits, 0), "only nodes that use your images or know you follow it"
	if isNear(cfg.Max) {
		room, effect = cfg.Max, "only nodes with an alias for you accept your images"
	}
	if !isNear(room) {
		return ""
	}
	size := fmt.Sprintf("%d entries", l.Entries)
	if l.Bytes > 0 {
		size += " (" + units.Bytes(l.Bytes) + ")"
	}
	return fmt.Sprintf("your log has %s, and its quota at other nodes is %d entries or %s; beyond that, %s",
		size, room.Entries, units.Bytes(room.Bytes), effect)
}
