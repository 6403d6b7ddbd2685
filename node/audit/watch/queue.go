package watch

import (
	"context"
	"sync"
	"time"
)

// item is an element of the recorder's queue. Exactly one field is set.
type item struct {
	event  *engineEvent
	gap    *gap
	client *engineClient // client for a new connection to the Engine
	listed *listing      // snapshot of Docker's containers, to compare with the journal
}

// gap is a period during which the watcher may have missed Docker events.
type gap struct {
	since, until int64
	reason       string
}

const (
	reasonForgotten = "the Engine no longer remembered what came after that"
	reasonClock     = "the Engine's clock was set back"
	reasonFull      = "more events came than could be saved"
	// The Engine's list of containers contradicted the journal, or could not be compared with it at a midnight.
	reasonDiffers     = "the Engine listed other running containers than its events explain"
	reasonNotCompared = "the running containers could not be compared with the Engine's list"
)

// queue decouples the event reader, which must never block, from the recorder. Its size is limited in bytes. On
// overflow, it drops events and records one gap until it is half empty.
type queue struct {
	limit int
	more  chan struct{} // signalled when an item is added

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
		q.full = q.size+size > q.limit || (q.full && q.size > q.limit/2)
		if q.full {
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

// extendGap records that the event with time at was dropped because the queue is full. It extends the period of lost
// events at the end of the queue, or starts one. The consumer need not be woken, since the queue is not empty.
func (q *queue) extendGap(at int64) {
	if n := len(q.items); n > 0 && q.items[n-1].gap != nil && q.items[n-1].gap.reason == reasonFull {
		q.items[n-1].gap.until = at
		return
	}
	q.items = append(q.items, item{gap: &gap{at, at, reasonFull}})
}

// pop waits for items and returns up to limit of them. It returns nil after wait, or when ctx is done.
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

func (q *queue) isEmpty() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.items) == 0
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
