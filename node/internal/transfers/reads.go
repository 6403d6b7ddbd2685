package transfers

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"
)

// afterRead is how long a fetch stands back after a container's read was served: the next one usually follows.
const afterRead = 500 * time.Millisecond

// ErrReadWaits ends the turn of a fetch.
var ErrReadWaits = errors.New("a container waits for other bytes")

// Reads has the fetches of layers that containers already read stand back while any such read waits. Otherwise the
// bytes that it needs would queue behind all the rest. The zero value is ready.
type Reads struct {
	mu      sync.Mutex
	mounted map[digest.Digest]int
	waiting int
	last    time.Time // when the last one was served
	turns   map[*turn]bool
}

type turn struct {
	blob digest.Digest
	end  context.CancelCauseFunc
}

// Mounted says that containers may read a blob while it is fetched.
func (r *Reads) Mounted(d digest.Digest) (end func()) {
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

// Waits says that a read waits for bytes.
func (r *Reads) Waits() (served func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.waiting++
	for t := range r.turns {
		if r.mounted[t.blob] > 0 {
			t.end(ErrReadWaits)
		}
	}
	return sync.OnceFunc(func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.waiting, r.last = r.waiting-1, time.Now()
	})
}

// Turn waits until a blob may be fetched, and calls meanwhile now and then. Its context ends with [ErrReadWaits] when
// the fetch has to stand back again.
func (r *Reads) Turn(ctx context.Context, d digest.Digest, meanwhile func()) (_ context.Context, done func()) {
	ctx, end := context.WithCancelCause(ctx)
	t := &turn{d, end}
	for ctx.Err() == nil && !r.begins(t) {
		meanwhile()
		select {
		case <-ctx.Done():
		case <-time.After(afterRead / 5):
		}
	}
	return ctx, func() {
		end(nil)
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.turns, t)
	}
}

func (r *Reads) begins(t *turn) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.mounted[t.blob] > 0 && (r.waiting > 0 || time.Since(r.last) < afterRead) {
		return false
	}
	if r.turns == nil {
		r.turns = map[*turn]bool{}
	}
	r.turns[t] = true
	return true
}
