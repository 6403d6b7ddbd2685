package swarm

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// smallWrite is the largest write that counts as a control message rather than payload.
	smallWrite = 4 << 10
	// Control messages may skip the queue for up to 1/urgentShare of the rate, with a burst of at least urgentBurst
	// bytes.
	urgentShare = 8
	urgentBurst = 16 << 10

	// minQuantum and maxQuantum bound the chunk of bytes that a connection takes from the rate limiter at once. Each
	// chunk costs a TLS record and two wake-ups, so it should not be tiny. A chunk holds 1/50 s of traffic, shrinking
	// to 1/180 s once it exceeds largeQuantum bytes.
	minQuantum   = 2 << 10
	largeQuantum = 64 << 10
	maxQuantum   = nodeChunk + smallWrite

	// burstWindow is how much time's worth of tokens an idle bucket saves. With waiters it saves up to catchUpWindow,
	// to make up for late timers.
	burstWindow   = 20 * time.Millisecond
	catchUpWindow = 100 * time.Millisecond
	// maxDebt limits how long traffic is delayed to make up for bytes that were transferred beyond the rate limit.
	maxDebt = 2 * time.Second
)

// A tokenBucket is a rate limiter with a FIFO queue. Each connection waits for one quantum at a time, so all get equal
// shares. The zero value is unlimited and costs one atomic load per call.
type tokenBucket struct {
	rate atomic.Int64 // rate limit in bytes per second; 0 means unlimited

	mu     sync.Mutex
	tokens float64 // available bytes; negative means debt
	urgent float64 // bytes that may skip the queue
	at     time.Time
	queue  []*bucketWaiter
	timer  *time.Timer
}

// A bucketWaiter is a queued request for n tokens.
type bucketWaiter struct {
	n       int
	granted chan struct{} // closed when the waiter receives its tokens
}

// quantum returns the most bytes that a caller should take from the bucket at once, or 0 if the bucket is unlimited.
func (b *tokenBucket) quantum() int {
	rate := b.rate.Load()
	if rate == 0 {
		return 0
	}
	return int(max(min(rate/50, largeQuantum), min(rate/180, maxQuantum), minQuantum))
}

// setRate changes the rate, with immediate effect on waiters.
func (b *tokenBucket) setRate(rate int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	before := b.rate.Load()
	if rate == before {
		return
	}
	now := time.Now()
	b.refill(now)
	b.rate.Store(rate)
	b.at = now
	if before == 0 {
		b.tokens, b.urgent = 0, urgentBurst
	}
	if rate == 0 {
		for _, t := range b.queue {
			close(t.granted)
		}
		b.queue = nil
		return
	}
	// Scale the debt, so that paying it off takes as long as before.
	if b.tokens < 0 && before > 0 {
		b.tokens *= float64(rate) / float64(before)
	}
	b.grant()
}

// take waits for n tokens. Urgent requests may skip the queue. It returns false if stop is closed first.
func (b *tokenBucket) take(n int, urgent bool, stop <-chan struct{}) bool {
	if b.rate.Load() == 0 {
		return true
	}
	b.mu.Lock()
	now := time.Now()
	b.refill(now)
	rate := b.rate.Load()
	switch {
	case rate == 0:
		b.mu.Unlock()
		return true
	case urgent && b.urgent >= float64(n):
		b.urgent -= float64(n)
		b.tokens -= float64(n)
		b.mu.Unlock()
		return true
	case len(b.queue) == 0 && b.tokens >= 0:
		b.tokens -= float64(n)
		b.mu.Unlock()
		return true
	}
	t := &bucketWaiter{n: n, granted: make(chan struct{})}
	b.queue = append(b.queue, t)
	b.grant()
	b.mu.Unlock()
	select {
	case <-t.granted:
		return true
	case <-stop:
		return !b.cancel(t)
	}
}

// charge deducts n bytes that were already transferred, without waiting. The resulting deficit delays later traffic by
// at most maxDebt.
func (b *tokenBucket) charge(n int64) {
	if b.rate.Load() == 0 {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.refill(time.Now())
	if floor := -float64(b.rate.Load()) * maxDebt.Seconds(); b.tokens > floor {
		b.tokens = max(b.tokens-float64(n), floor)
	}
}

// cancel removes a waiter from the queue. It returns false if the waiter was already granted.
func (b *tokenBucket) cancel(t *bucketWaiter) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if i := slices.Index(b.queue, t); i >= 0 {
		b.queue = slices.Delete(b.queue, i, i+1)
		return true
	}
	return false
}

// refill adds the tokens earned since the last refill. The caller holds mu.
func (b *tokenBucket) refill(now time.Time) {
	rate := float64(b.rate.Load())
	elapsed := now.Sub(b.at)
	b.at = now
	if rate == 0 || elapsed <= 0 {
		return
	}
	most := max(rate*burstWindow.Seconds(), minQuantum)
	if len(b.queue) > 0 {
		most = max(rate*catchUpWindow.Seconds(), minQuantum)
	}
	more := rate * elapsed.Seconds()
	if b.tokens < most {
		b.tokens = min(b.tokens+more, most)
	}
	b.urgent = min(b.urgent+more/urgentShare, max(most, urgentBurst))
}

// grant releases waiters while tokens last and sets the timer for the next. The caller holds mu and has called refill.
func (b *tokenBucket) grant() {
	for len(b.queue) > 0 && b.tokens >= 0 {
		t := b.queue[0]
		b.queue[0] = nil
		b.queue = b.queue[1:]
		b.tokens -= float64(t.n)
		close(t.granted)
	}
	rate := b.rate.Load()
	if len(b.queue) == 0 || rate == 0 {
		b.queue = nil
		return
	}
	wait := time.Duration(-b.tokens/float64(rate)*float64(time.Second)) + 1
	if b.timer == nil {
		b.timer = time.AfterFunc(wait, b.onTimer)
	} else {
		b.timer.Reset(wait)
	}
}

func (b *tokenBucket) onTimer() {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := time.Now()
	b.refill(now)
	b.grant()
}
