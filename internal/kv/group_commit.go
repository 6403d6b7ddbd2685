package kv

import (
	"errors"
	"runtime"
	"slices"
	"sync"
)

// ErrClosed says that the database is closed.
var ErrClosed = errors.New("store is closed")

// largeGroup is the number of calls from which a write starts at once, because more would save little.
const largeGroup = 256

// A GroupCommitter lets concurrent calls share one write, because the sync dominates its cost. It has no goroutine:
// the first caller writes, and callers that arrive meanwhile form the next group, which one of them writes. Groups
// are written one at a time, and values in the order of their arrival.
type GroupCommitter[T any] struct {
	maxGroup int
	write    func(group []T)

	mu      sync.Mutex
	idle    sync.Cond // on mu; signalled when busy becomes false
	waiting []call[T]
	busy    bool // a caller is writing a group, or has been told to
	closed  bool
}

// call is a pending call of [GroupCommitter.Commit].
type call[T any] struct {
	value T
	wake  chan bool // receives true once value is written, or false if its caller must write the next group
}

// NewGroupCommitter returns a GroupCommitter that passes up to maxGroup values at a time to write. That function must
// store the result for each value in the value itself.
func NewGroupCommitter[T any](maxGroup int, write func(group []T)) *GroupCommitter[T] {
	g := &GroupCommitter[T]{maxGroup: maxGroup, write: write}
	g.idle.L = &g.mu
	return g
}

// Commit queues v, and returns once the write of its group has finished. Its only error is [ErrClosed].
func (g *GroupCommitter[T]) Commit(v T) error {
	wake := make(chan bool, 1)
	g.mu.Lock()
	if g.closed {
		g.mu.Unlock()
		return ErrClosed
	}
	g.waiting = append(g.waiting, call[T]{value: v, wake: wake})
	mustWait := g.busy
	g.busy = true
	g.mu.Unlock()

	if mustWait {
		if isWritten := <-wake; isWritten {
			return nil
		}
	}
	g.writeGroup()
	g.handOver()
	return nil
}

// writeGroup writes the oldest calls, and wakes their callers. The first of these calls is the writer's own.
func (g *GroupCommitter[T]) writeGroup() {
	g.mu.Lock()
	if len(g.waiting) < min(g.maxGroup, largeGroup) {
		g.mu.Unlock()
		runtime.Gosched() // let the previous group's callers join this one
		g.mu.Lock()
	}
	n := min(len(g.waiting), g.maxGroup)
	group := g.waiting[:n]
	g.waiting = slices.Clone(g.waiting[n:]) // a copy, so that the queue does not keep written values in memory
	g.mu.Unlock()

	values := make([]T, n)
	for i, c := range group {
		values[i] = c.value
	}
	g.write(values)
	for _, c := range group[1:] {
		c.wake <- true
	}
}

// handOver tells the oldest waiting caller, if any, to write the next group.
func (g *GroupCommitter[T]) handOver() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.waiting) > 0 {
		g.waiting[0].wake <- false
		return
	}
	g.busy = false
	g.idle.Broadcast()
}

// Close refuses further calls, and waits until the queued ones are written.
func (g *GroupCommitter[T]) Close() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.closed = true
	for g.busy {
		g.idle.Wait()
	}
}
