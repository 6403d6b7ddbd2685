package watch

import (
	"context"
	"sync"
	"time"
)

// item is what the reading hands on: one of these.
type item struct {
	event  *engineEvent
	gap    *gap
	client *engineClient // the Engine that is listened to from now on
	listed *listing      // of containers, which all that was read before it goes ahead of
}

// gap is a time of which nothing is known.
type gap struct {
	since, until int64
	reason       string
}

const (
	reasonForgotten = "the Engine no longer remembered what came after that"
	reasonClock     = "the Engine's clock was set back"
	reasonFull      = "more events came than could be saved"
)

// queue is between the reading, which never waits, and all that may have to. It is bounded in
// bytes: what has no room becomes one gap, until half of the room is free.
type queue struct {
	limit int
	more  chan struct{} // has one when there is something

	mu    sync.Mutex
	items []item
	size  int
	full  bool
}

func newQueue(limit int) *queue { return &queue{limit: limit, more: make(chan struct{}, 1)} }

// push adds an item without waiting.
func (q *queue) push(i item) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if i.event != nil {
		if n := len(q.items); n > 0 && i.event.kind == "" && q.items[n-1].event != nil && q.items[n-1].event.kind == "" {
			q.items[n-1].event = i.event
			return
		}
		size := i.event.size()
		if q.full = q.size+size > q.limit || q.full && q.size > q.limit/2; q.full {
			q.extendGap(i.event.at)
			return
		}
		q.size += size
	}
	q.items = append(q.items, i)
	select {
	case q.more <- struct{}{}:
	default:
	}
}

// extendGap lengthens the gap at the end, or begins one. There is something before it.
func (q *queue) extendGap(at int64) {
	if n := len(q.items); n > 0 && q.items[n-1].gap != nil && q.items[n-1].gap.reason == reasonFull {
		q.items[n-1].gap.until = at
		return
	}
	q.items = append(q.items, item{gap: &gap{at, at, reasonFull}})
}

// pop takes up to limit items, after waiting for the first. There are none when the wait or
// ctx has ended.
func (q *queue) pop(ctx context.Context, wait time.Duration, limit int) []item {
	timer := time.NewTimer(wait)
	defer timer.Stop()
	for {
		if items := q.tryPop(limit); len(items) > 0 {
			return items
		}
		select {
		case <-q.more:
		case <-timer.C:
			return nil
		case <-ctx.Done():
			return nil
		}
	}
}

func (q *queue) tryPop(limit int) []item {
	q.mu.Lock()
	defer q.mu.Unlock()
	n := min(limit, len(q.items))
	items := q.items[:n:n]
	if q.items = q.items[n:]; len(q.items) == 0 {
		q.items = nil
	}
	for _, i := range items {
		if i.event != nil {
			q.size -= i.event.size()
		}
	}
	return items
}
