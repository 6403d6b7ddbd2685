package store

import (
	"runtime"
	"sync"
)

// groupCommitter batches concurrent calls into one write, to amortize the fsync. Like committer, it has no goroutine:
// the first caller writes, and callers that arrive meanwhile form the next group, which one of them writes.
type groupCommitter[T any] struct {
	write func(group []*T) // writes a group and stores each result in its element

	mu      sync.Mutex
	idle    sync.Cond // on mu; signalled when busy becomes false
	waiting []*call[T]
	busy    bool // a caller is currently writing a batch to the database
	closed  bool
}

// call is a pending call of groupCommitter.do.
type call[T any] struct {
	value *T
	wake  chan bool // receives true once this call is written, or false if its caller must write the next batch
}

func newGroupCommitter[T any](write func(group []*T)) *groupCommitter[T] {
	g := &groupCommitter[T]{write: write}
	g.idle.L = &g.mu
	return g
}

// do queues v for the next batched write and waits until that write has finished. It returns ErrClosed if g is closed.
func (g *groupCommitter[T]) do(v *T) error {
	c := &call[T]{value: v, wake: make(chan bool, 1)}
	g.mu.Lock()
	if g.closed {
		g.mu.Unlock()
		return ErrClosed
	}
	g.waiting = append(g.waiting, c)
	lead := !g.busy
	g.busy = true
	g.mu.Unlock()
	if lead || !<-c.wake {
		g.lead(c)
	}
	return nil
}

// lead performs one group commit: it writes c together with the calls queued behind it. It then wakes the goroutine
// that must write the next group.
func (g *groupCommitter[T]) lead(c *call[T]) {
	runtime.Gosched() // let the previous group's callers join this one
	g.mu.Lock()
	n := min(len(g.waiting), maxGroup)
	group := append([]*call[T](nil), g.waiting[:n]...)
	g.waiting = append([]*call[T](nil), g.waiting[n:]...)
	g.mu.Unlock()

	values := make([]*T, len(group))
	for i, other := range group {
		values[i] = other.value
	}
	g.write(values)
	for _, other := range group {
		if other != c {
			other.wake <- true
		}
	}

	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.waiting) > 0 {
		g.waiting[0].wake <- false
		return
	}
	g.busy = false
	g.idle.Broadcast()
}

// close refuses further calls and waits for those under way.
func (g *groupCommitter[T]) close() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.closed = true
	for g.busy {
		g.idle.Wait()
	}
}
