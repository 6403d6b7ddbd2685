package transfers

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
)

// readGracePeriod is how long downloads stay paused after a container's read is served, because another read usually
// follows.
const readGracePeriod = 1500 * time.Millisecond

// ErrPreempted interrupts a layer download so that a container's read gets the bandwidth.
var ErrPreempted = errors.New("a container waits for other bytes")

// ReadPriority pauses the downloads of lazily mounted layers while a container is waiting for a read. Otherwise the
// read would queue behind the bulk data. The zero value is ready to use.
type ReadPriority struct {
	mu      sync.Mutex
	mounted map[digest.Digest]int
	waiting int
	last    time.Time // when the last read was served
	slots   map[*fetchSlot]bool
}

type fetchSlot struct {
	blob   digest.Digest
	cancel context.CancelCauseFunc
}

// MarkMounted records that layer d is lazily mounted until end is called, so containers may read it while it is still
// downloading.
func (r *ReadPriority) MarkMounted(d digest.Digest) (end func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.mounted == nil {
		r.mounted = map[digest.Digest]int{}
	}
	r.mounted[d]++
	return sync.OnceFunc(func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.mounted[d]--; r.mounted[d] == 0 {
			delete(r.mounted, d)
		}
	})
}

// BeginRead pauses the downloads of mounted layers for a container's read. Call served when the read completes.
func (r *ReadPriority) BeginRead() (served func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.waiting++
	for t := range r.slots {
		if r.mounted[t.blob] > 0 {
			t.cancel(ErrPreempted)
		}
	}
	return sync.OnceFunc(func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.waiting, r.last = r.waiting-1, time.Now()
	})
}

// Acquire blocks while the download of blob d is paused in favour of a container's read. While it waits, it
// periodically calls the callback meanwhile. The returned context is canceled with [ErrPreempted] when the download
// must pause again.
func (r *ReadPriority) Acquire(
	ctx context.Context, d digest.Digest, meanwhile func(),
) (_ context.Context, done func()) {
	ctx, end := context.WithCancelCause(ctx)
	t := &fetchSlot{d, end}
	for ctx.Err() == nil && !r.tryAcquire(t) {
		meanwhile()
		retry.Sleep(ctx, readGracePeriod/15)
	}
	return ctx, func() {
		end(nil)
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.slots, t)
	}
}

func (r *ReadPriority) tryAcquire(t *fetchSlot) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.mustYield(t.blob) {
		return false
	}
	if r.slots == nil {
		r.slots = map[*fetchSlot]bool{}
	}
	r.slots[t] = true
	return true
}

// MustYield reports whether the download of blob d competes with a container's read. It is for downloads that yield
// without ending.
func (r *ReadPriority) MustYield(d digest.Digest) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.mustYield(d)
}

func (r *ReadPriority) mustYield(d digest.Digest) bool {
	return r.mounted[d] > 0 && (r.waiting > 0 || time.Since(r.last) < readGracePeriod)
}
