// Package retry computes the delays between attempts and waits for them.
//
//	backoff := retry.Backoff{Min: time.Second, Max: time.Minute}
//	for n := 0; try() != nil; n++ {
//		if !retry.Sleep(ctx, backoff.Delay(n)) {
//			return ctx.Err()
//		}
//	}
package retry

import (
	"context"
	"math/rand/v2"
	"time"
)

// A Backoff describes delays that start at Min and double until they reach Max. It holds no state.
// If Min exceeds Max, every delay is Max.
type Backoff struct {
	Min, Max time.Duration
}

// Delay returns Min doubled n times, but at most Max. A negative n counts as zero. The calculation does not overflow,
// however large n is.
func (b Backoff) Delay(n int) time.Duration {
	n = max(n, 0)
	if b.Min > b.Max>>n {
		return b.Max
	}
	return b.Min << n
}

// Next returns the delay that follows last: twice as long, but between Min and Max. Next(0) is the first delay.
func (b Backoff) Next(last time.Duration) time.Duration {
	if last > b.Max/2 {
		return b.Max
	}
	return min(max(2*last, b.Min), b.Max)
}

// Jitter returns d multiplied by a random factor between lo and hi, so that nodes that failed together do not retry
// together.
func Jitter(d time.Duration, lo, hi float64) time.Duration {
	return time.Duration(float64(d) * (lo + (hi-lo)*rand.Float64()))
}

// Sleep waits until d has passed or ctx is done, and reports whether ctx is still live.
func Sleep(ctx context.Context, d time.Duration) bool {
	if d <= 0 {
		// Expired timers that are read concurrently under synctest crash the race detector: go.dev/issue/78156.
		return ctx.Err() == nil
	}
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return ctx.Err() == nil
}
