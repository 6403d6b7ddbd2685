package transfers

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
)

// readGracePeriod is how long a fetch stands back after a container's read was served: the next one usually follows.
const readGracePeriod = 500 * time.Millisecond

// ErrPreempted ends the turn of a fetch.
var ErrPreempted = errors.New("a container waits for other bytes")

// ReadPriority has the fetches of layers that containers already read stand back while any such read waits. Otherwise the
// bytes that it needs would queue behind all the rest. The zero value is ready.
type ReadPriority struct {
	mu      sync.Mutex
	mounted map[digest.Digest]int
	waiting int
	last    time.Time // when the last one was served
	slots   map[*fetchSlot]bool
}

type fetchSlot struct {
	blob   digest.Digest
	cancel context.CancelCauseFunc
}

// MarkMounted says that containers may read a blob while it is fetched.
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

// BeginRead says that a read waits for bytes.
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

// Acquire waits until a blob may be fetched, and calls meanwhile now and then. Its context ends with [ErrPreempted] when
// the fetch has to stand back again.
func (r *ReadPriority) Acquire(ctx context.Context, d digest.Digest, meanwhile func()) (_ context.Context, done func()) {
	ctx, end := context.WithCancelCause(ctx)
	t := &fetchSlot{d, end}
	for ctx.Err() == nil && !r.tryAcquire(t) {
		meanwhile()
		retry.Sleep(ctx, readGracePeriod/5)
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
	if r.mounted[t.blob] > 0 && (r.waiting > 0 || time.Since(r.last) < readGracePeriod) {
		return false
	}
	if r.slots == nil {
		r.slots = map[*fetchSlot]bool{}
	}
	r.slots[t] = true
	return true
}
