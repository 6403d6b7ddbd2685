package transfers

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
)

func TestKeyedMutex(t *testing.T) {
	t.Parallel()
	var k KeyedMutex
	var inside, total atomic.Int32
	var wg sync.WaitGroup
	for range 50 {
		wg.Go(func() {
			unlock, err := k.Lock(t.Context(), "a")
			if err != nil {
				t.Error(err)
				return
			}
			defer unlock()
			if inside.Add(1) != 1 {
				t.Error("two at once")
			}
			total.Add(1)
			inside.Add(-1)
		})
	}
	wg.Wait()
	if total.Load() != 50 {
		t.Errorf("%d got the lock, want 50", total.Load())
	}
	unlock, err := k.Lock(t.Context(), "a")
	if err != nil {
		t.Fatal(err)
	}
	defer unlock()
	if other, err := k.Lock(t.Context(), "b"); err != nil {
		t.Errorf("another key waits: %v", err)
	} else {
		other()
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := k.Lock(ctx, "a"); !errors.Is(err, context.Canceled) {
		t.Errorf("waiting did not end with the context: %v", err)
	}
}
