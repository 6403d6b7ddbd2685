package transfers

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// failureTTL is how long Find still returns a failed task, so that follow-up requests get its error.
const failureTTL = time.Minute

var (
	errNoWaiters = errors.New("nobody is waiting for it any more")
	errStopping  = errors.New("the node is stopping")
)

// IsStopping reports whether err was caused by the node shutting down.
func IsStopping(err error) bool { return errors.Is(err, errStopping) }

// A Task is background work shared by several waiters. It is canceled some time after the last waiter leaves.
type Task[T any] struct {
	Value T
	group *Tasks[T]
	key   string
	stop  context.CancelCauseFunc
	Done  chan struct{}
	Err   error // the task's error; set before Done is closed

	abandoned bool        // the task was canceled because nobody waits for it; guarded by group.mu
	waiters   int         // number of callers waiting for the task; guarded by group.mu
	timer     *time.Timer // cancels the task; runs while waiters is 0; guarded by group.mu
}

// Tasks runs shared background tasks, at most one per key, like singleflight.
type Tasks[T any] struct {
	max    int
	linger time.Duration // how long a task continues without waiters

	mu      sync.Mutex
	live    map[string]*Task[T] // running and recently failed tasks
	working int
	stopped bool
	running sync.WaitGroup
}

// NewTasks returns a Tasks that runs at most max tasks at once. Each continues for linger after its last waiter
// leaves.
func NewTasks[T any](max int, linger time.Duration) *Tasks[T] {
	return &Tasks[T]{max: max, linger: linger, live: map[string]*Task[T]{}}
}

// Join adds the caller as a waiter on the task for key. If none is running, it starts one: begin creates its Value,
// and run does the work. The caller must call leave.
func (ts *Tasks[T]) Join(
	key string, begin func() T, run func(context.Context, *Task[T]) error,
) (t *Task[T], leave func(), err error) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if ts.stopped {
		return nil, nil, fmt.Errorf("%w: %w", api.ErrOffline, errStopping)
	}
	if t = ts.live[key]; t == nil || t.abandoned || t.IsDone() {
		if ts.working >= ts.max {
			return nil, nil, fmt.Errorf("%w: %d are under way", ErrBusy, ts.working)
		}
		t = ts.start(key, begin(), run)
	}
	return t, ts.addWaiter(t), nil
}

// start creates a task whose Value is of. The task calls run once the previous task for key has ended. The caller
// holds mu.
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

// abandon cancels the task if it still has no waiters.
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

// addWaiter adds a waiter to t, and returns the function that removes it. The caller holds mu.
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

// Find joins a running task whose Value satisfies match. Failing that, it returns a matching task that failed
// recently.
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

// StopAll cancels all tasks, rejects new ones, and waits for the running ones to return.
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
