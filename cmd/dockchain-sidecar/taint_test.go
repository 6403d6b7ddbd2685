package main

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
)

// The taint appears at the start, and again after 100 seconds.
func TestTaintRemover(t *testing.T) {
	t.Parallel()
	const never = 1000
	for _, c := range []struct {
		ready, joined int // seconds
		removed       []int
	}{
		{5, 0, []int{5, 100}},
		{5, 9, []int{9, 100}},
		{30, never, []int{44, 115}},
		{never, 0, nil},
	} {
		synctest.Test(t, func(t *testing.T) {
			var removed []int
			start := time.Now()
			now := func() int { return int(time.Since(start).Seconds()) }
			ctx, cancel := context.WithTimeout(t.Context(), 150*time.Second)
			defer cancel()
			taintRemover{
				await: func(ctx context.Context) error {
					retry.Sleep(ctx, time.Duration(100*len(removed)-now())*time.Second)
					return ctx.Err()
				},
				remove: func(context.Context) error { removed = append(removed, now()); return nil },
				ready:  func() bool { return now() >= c.ready },
				joined: func(context.Context) bool { return now() >= c.joined },
				log:    testLog(t),
			}.run(ctx)
			if !slices.Equal(removed, c.removed) {
				t.Errorf("%+v: removed at %v", c, removed)
			}
		})
	}
}
