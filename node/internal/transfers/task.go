package transfers

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// failureTTL is how long the reason of a failure is kept for those who ask for a
// part of what failed.
const failureTTL = time.Minute

var (
	errNoWaiters = errors.New("nobody is waiting for it any more")
	errStopping  = errors.New("the node is stopping")
)

// IsStopping reports whether something ended because the node is stopping.
func IsStopping(err error) bool { return errors.Is(err, errStopping) }

// Task is work in the background for whoever waits for it. It ends a while after
// the last one left.
type Task[T any] struct {
	Value T
	group *Tasks[T]
	key   string
	stop  context.CancelCauseFunc
	Done  chan struct{}
	Err   error // of the work; set before done is closed

	abandoned bool        // guarded by all.mu; it is ending, because nobody waited
	waiters   int         // guarded by all.mu
	timer     *time.Timer // guarded by all.mu; runs while joined is 0
}

// Tasks are those under way, at most one for each key.
type Tasks[T any] struct {
	max    int
	linger time.Duration // how long work goes on that nobody waits for any more

	mu      sync.Mutex
	live    map[string]*Task[T] // with those that failed of late
	working int
	stopped bool
	running sync.WaitGroup
}

// NewTasks has at most max under way at once, each for a while after nobody waits for it.
func NewTasks[T any](max int, linger time.Duration) *Tasks[T] {
	return &Tasks[T]{max: max, linger: linger, live: map[string]*Task[T]{}}
}

// Join waits with others for the task of a key. Where there is none, begin gives
// what it is about and run does the work. The caller calls leave, once.
func (ts *Tasks[T]) Join(key string, begin func() T, run func(context.Context, *Task[T]) error) (t *Task[T], leave func(), err error) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if ts.stopped {
		return nil, nil, fmt.Errorf("%w: %w", errdefs.ErrOffline, errStopping)
	}
	if t = ts.live[key]; t == nil || t.abandoned || t.IsDone() {
		if ts.working >= ts.max {
			return nil, nil, fmt.Errorf("%w: %d are under way", ErrBusy, ts.working)
		}
		t = ts.start(key, begin(), run)
	}
	return t, ts.addWaiter(t), nil
}

// start starts the work, once the task that had the key has ended. The caller holds mu.
func (ts *Tasks[T]) start(key string, of T, run func(context.Context, *Task[T]) error) *Task[T] {
	ctx, stop := context.WithCancelCause(context.Background())
	t := &Task[T]{Value: of, group: ts, key: key, stop: stop, Done: make(chan struct{})}
	old := ts.live[key]
	if old != nil {
		old.timer.Stop()
	}
	ts.live[key] = t
	ts.working++
	t.timer = time.AfterFunc(ts.linger, t.abandon)
	ts.running.Go(func() {
		if old != nil {
			<-old.Done
		}
		err := run(ctx, t)
		stop(nil)
		ts.mu.Lock()
		defer ts.mu.Unlock()
		ts.working--
		t.Err = err
		close(t.Done)
		t.timer.Stop()
		switch {
		case ts.live[key] != t:
		case err == nil || errors.Is(err, errNoWaiters):
			delete(ts.live, key)
		default:
			t.timer = time.AfterFunc(failureTTL, func() { ts.remove(t) })
		}
	})
	return t
}

// abandon ends the work, unless somebody has just come.
func (t *Task[T]) abandon() {
	t.group.mu.Lock()
	defer t.group.mu.Unlock()
	if t.waiters == 0 {
		t.abandoned = true
		t.stop(errNoWaiters)
	}
}

func (ts *Tasks[T]) remove(t *Task[T]) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if ts.live[t.key] == t {
		delete(ts.live, t.key)
	}
}

// addWaiter counts one more who waits. The caller holds mu.
func (ts *Tasks[T]) addWaiter(t *Task[T]) (leave func()) {
	if !t.IsDone() {
		t.waiters++
		t.timer.Stop()
	}
	return sync.OnceFunc(func() {
		ts.mu.Lock()
		defer ts.mu.Unlock()
		if t.waiters--; t.waiters == 0 && !t.IsDone() {
			t.timer.Reset(ts.linger)
		}
	})
}

// Find joins the first task, also one that failed of late, that match picks.
func (ts *Tasks[T]) Find(match func(T) bool) (t *Task[T], leave func(), ok bool) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	var failed *Task[T]
	for _, t := range ts.live {
		switch {
		case !match(t.Value) || t.abandoned:
		case t.IsDone():
			failed = t
		default:
			return t, ts.addWaiter(t), true
		}
	}
	if failed != nil {
		return failed, func() {}, true
	}
	return nil, nil, false
}

// IsDone reports whether the work is over.
func (t *Task[T]) IsDone() bool {
	select {
	case <-t.Done:
		return true
	default:
		return false
	}
}

// StopAll ends all tasks, lets none begin, and waits for them.
func (ts *Tasks[T]) StopAll() {
	ts.mu.Lock()
	ts.stopped = true
	for _, t := range ts.live {
		t.timer.Stop()
		t.stop(errStopping)
	}
	ts.mu.Unlock()
	ts.running.Wait()
}
