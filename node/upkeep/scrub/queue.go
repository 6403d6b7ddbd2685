package scrub

import (
	"context"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/lru"
)

// A queue is a set of blobs, each with the time when its check is due. It has one consumer.
type queue struct {
	delay        time.Duration
	maxDoublings int
	added        chan struct{}

	mu       sync.Mutex
	due      map[digest.Digest]time.Time
	backoffs *lru.LRU[digest.Digest, backoff]
}

type backoff struct {
	until     time.Time
	doublings int
}

// newQueue returns a queue in which blobs wait at least delay for their integrity check. maxDoublings limits how often
// a blob's backoff doubles.
func newQueue(delay time.Duration, maxDoublings int) *queue {
	return &queue{
		delay:        delay,
		maxDoublings: maxDoublings,
		added:        make(chan struct{}, 1),
		due:          map[digest.Digest]time.Time{},
		backoffs:     lru.New[digest.Digest, backoff](maxTracked),
	}
}

func (q *queue) add(d digest.Digest) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if _, queued := q.due[d]; queued || len(q.due) >= maxTracked {
		return
	}
	q.due[d] = time.Now().Add(q.delay)
	if b, _ := q.backoffs.Get(d); b.until.After(q.due[d]) {
		q.due[d] = b.until
	}
	select {
	case q.added <- struct{}{}:
	default:
	}
}

// remove takes d off the queue, and reports whether it was queued.
func (q *queue) remove(d digest.Digest) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	_, queued := q.due[d]
	delete(q.due, d)
	return queued
}

// backOff postpones the next check of d by base, doubled for each earlier call.
func (q *queue) backOff(d digest.Digest, base time.Duration) {
	q.mu.Lock()
	defer q.mu.Unlock()
	b, _ := q.backoffs.Get(d)
	b = backoff{until: time.Now().Add(base << b.doublings), doublings: min(b.doublings+1, q.maxDoublings)}
	q.backoffs.Set(d, b)
	if _, queued := q.due[d]; queued {
		q.due[d] = b.until
	}
}

// next waits until a blob is due, and removes it. It returns false when ctx ends.
func (q *queue) next(ctx context.Context) (digest.Digest, bool) {
	for ctx.Err() == nil {
		var ready <-chan time.Time
		d, due := q.earliest()
		if d != "" {
			ready = time.After(time.Until(due))
		}
		select {
		case <-ready:
			if q.remove(d) {
				return d, true
			}
		case <-q.added:
		case <-ctx.Done():
		}
	}
	return "", false
}

func (q *queue) earliest() (first digest.Digest, due time.Time) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for d, at := range q.due {
		if first == "" || at.Before(due) {
			first, due = d, at
		}
	}
	return first, due
}
