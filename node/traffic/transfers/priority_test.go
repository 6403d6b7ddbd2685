package transfers

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestPriority(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var c Priority
		stoodBack := func() time.Duration {
			began := time.Now()
			c.Yield(t.Context())
			return time.Since(began)
		}
		expect := func(when string, want time.Duration) {
			t.Helper()
			if got := stoodBack(); got != want {
				t.Errorf("%s: stood back for %v, want %v", when, got, want)
			}
		}
		expect("nobody asks", 0)

		first, second := c.Foreground(), c.Foreground()
		time.AfterFunc(10*time.Millisecond, first)
		time.AfterFunc(30*time.Millisecond, second)
		expect("two ask for a moment", 30*time.Millisecond)

		third := c.Foreground()
		expect("right after that", 0)
		third()
		third() // counts once
		time.Sleep(30 * time.Millisecond)

		long := c.Foreground()
		expect("one asks for long", maxYieldTime)
		expect("still", 0)
		time.Sleep(maxYieldTime)
		other := c.Foreground()
		expect("later another one too", maxYieldTime)
		long()
		other()

		time.Sleep(maxYieldTime)
		defer c.Foreground()()
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		began := time.Now()
		c.Yield(ctx)
		if time.Since(began) != 0 {
			t.Error("stood back although the context had ended")
		}
	})
}
