package transfers

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

// A client joins a task after it was abandoned but before it has ended.
func TestJoinWhileGivingUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tasks := NewTasks[string](2, time.Minute)
		defer tasks.StopAll()
		ending := make(chan struct{})
		first, leave, err := tasks.Join("layer", func() string { return "first" }, func(ctx context.Context, _ *Task[string]) error {
			<-ctx.Done()
			<-ending
			return context.Cause(ctx)
		})
		if err != nil {
			t.Fatal(err)
		}
		leave()
		time.Sleep(2 * time.Minute)

		second, leave, err := tasks.Join("layer", func() string { return "second" }, func(ctx context.Context, _ *Task[string]) error {
			if !first.IsDone() {
				t.Error("two tasks of one key run at once")
			}
			return ctx.Err()
		})
		if err != nil {
			t.Fatal(err)
		}
		defer leave()
		synctest.Wait()
		close(ending)
		if <-second.Done; second.Value != "second" || second.Err != nil {
			t.Errorf("the client joined the %s task, which ended with %v", second.Value, second.Err)
		}
	})
}
