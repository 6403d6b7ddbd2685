package watch

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/reputation/runs"
)

const maxList = 1 << 30 // maximum bytes read of Docker's container list; labels are not kept

// listing is a snapshot of the Engine's containers.
type listing struct {
	containers []listedContainer
	at         time.Time
	// count is the container cache's logical time when the list was requested. The list may be outdated for containers
	// that were seen after that.
	count int64
	late  bool // whether the list was already postponed once, so that Docker could finish replaying events
}

// listLater fetches Docker's container list now, and queues it after listDelay to be compared with the journal. The
// delay lets events from before the list be processed first.
func (k *recorder) listLater(ctx context.Context) {
	if k.engine == nil {
		return
	}
	l := &listing{count: k.containers.count}
	ctx, cancel := context.WithTimeout(ctx, k.cfg.Patience)
	defer cancel()
	var err error
	if l.containers, l.at, err = k.engine.list(ctx); err != nil {
		k.log.Debug("the containers cannot be listed", "err", err)
		return
	}
	time.AfterFunc(listDelay, func() { k.queue.push(item{listed: l}) })
}

// reconcile records the containers whose listed status differs from the journal's.
func (k *recorder) reconcile(ctx context.Context, l *listing) {
	if last := k.expected.Load(); last != 0 {
		if !l.late {
			l.late = true
			time.AfterFunc(k.cfg.Patience, func() { k.queue.push(item{listed: l}) })
			return
		}
		if k.expected.CompareAndSwap(last, 0) { // the Engine restarted, and has sent no event since
			k.recordGap(&gap{last, max(last, l.at.UnixNano()), reasonForgotten})
		}
	}
	there := map[string]bool{}
	var changed []listedContainer
	for _, c := range l.containers {
		there[c.id] = true
		c.status = statusOf(c.status)
		if known, ok := k.containers.byID.Peek(c.id); !ok || known.lastSeen <= l.count && known.status != c.status {
			changed = append(changed, c)
		}
	}
	at := l.at
	if read := time.Unix(0, k.lastRead).UTC(); read.After(at) {
		at = read
	}
	k.advanceDay(at, nil)
	for id := range k.days.running {
		if _, cached := k.containers.byID.Peek(id); !cached && !there[id] {
			delete(k.days.running, id)
		}
	}
	for id, c := range k.containers.byID.All() {
		if there[id] || c.lastSeen > l.count {
			continue
		}
		if c.status == "" || c.status == gone {
			k.containers.byID.Delete(id)
			continue
		}
		k.emit(runs.Event{
			At:         at,
			Kind:       runs.Watch,
			Action:     runs.Found,
			ID:         id,
			Name:       c.name,
			Image:      c.imageName,
			Config:     c.config,
			Digest:     c.digest,
			Privileged: c.privileged,
			Why:        gone,
		})
	}
	for len(changed) > 0 && ctx.Err() == nil {
		part := changed[:min(len(changed), 8*maxConcurrentInspects)]
		changed = changed[len(part):]
		k.recordFound(ctx, part, at)
	}
	k.days.confirmed = len(changed) == 0
}

// recordFound adds a runs.Found journal event for each container in part, to record a status that was learned from
// Docker's container list rather than from an event. at is the time of that list.
func (k *recorder) recordFound(ctx context.Context, part []listedContainer, at time.Time) {
	var ids []string
	for _, c := range part {
		ids = append(ids, c.id)
	}
	ctx, cancel := context.WithTimeout(ctx, k.cfg.Patience)
	defer cancel()
	k.inspect(ctx, ids)
	for _, f := range part {
		c := k.containers.get(f.id)
		e := runs.Event{At: at, Kind: runs.Watch, Action: runs.Found, ID: f.id, Name: f.name, Image: f.image, Privileged: c.privileged, Why: f.status}
		k.describe(ctx, c, &e)
		if i := k.inspections[f.id]; i != nil && f.status == exited && (c.status == running || c.status == paused) && !i.running {
			// The exit event was missed, so it is unknown whether the stop was deliberate.
			e.Exit, e.Class = &i.exit, exitInfo{exit: &i.exit, unclear: true}.class()
		}
		k.emit(e)
	}
}
