package retry

import (
	"context"
	"math"
	"testing"
	"testing/synctest"
	"time"
)

func TestBackoff(t *testing.T) {
	for b, delays := range map[Backoff][]time.Duration{
		{Min: 1, Max: 9}:                   {1, 2, 4, 8, 9, 9},
		{Min: 3, Max: 12}:                  {3, 6, 12, 12},
		{Min: 7, Max: 5}:                   {5, 5},
		{Min: 1 << 62, Max: math.MaxInt64}: {1 << 62, math.MaxInt64, math.MaxInt64},
	} {
		var last time.Duration
		for n, want := range delays {
			if got := b.Delay(n); got != want {
				t.Errorf("%v.Delay(%d) = %v, want %v", b, n, got, want)
			}
			if got := b.Next(last); got != want {
				t.Errorf("%v.Next(%v) = %v, want %v", b, last, got, want)
			}
			last = want
		}
		for n, want := range map[int]time.Duration{-1: delays[0], 63: b.Max, 64: b.Max, math.MaxInt: b.Max} {
			if got := b.Delay(n); got != want {
				t.Errorf("%v.Delay(%d) = %v, want %v", b, n, got, want)
			}
		}
	}
}

func TestJitter(t *testing.T) {
	lo, hi := time.Hour, time.Duration(0)
	for range 1000 {
		d := Jitter(100, 0.75, 1.5)
		lo, hi = min(lo, d), max(hi, d)
	}
	if lo < 75 || lo > 80 || hi < 145 || hi > 150 {
		t.Errorf("Jitter(100, 0.75, 1.5) spans %d to %d, want 75 to 150", lo, hi)
	}
}

func TestSleep(t *testing.T) {
	for _, tt := range []struct {
		name                string
		d, timeout, elapsed time.Duration
		want                bool
	}{
		{"completes", time.Second, time.Hour, time.Second, true},
		{"interrupted", time.Hour, time.Second, time.Second, false},
		{"no delay", 0, time.Hour, 0, true},
		{"no delay and already done", 0, 0, 0, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), tt.timeout)
			defer cancel()
			start := time.Now()
			if got := Sleep(ctx, tt.d); got != tt.want || time.Since(start) != tt.elapsed {
				t.Errorf("%s: Sleep = %t after %v, want %t after %v",
					tt.name, got, time.Since(start), tt.want, tt.elapsed)
			}
		})
	}
}

func TestSleepWithoutDelayNeedsNoTimer(t *testing.T) {
	for _, d := range []time.Duration{0, -time.Second} {
		if n := testing.AllocsPerRun(100, func() { Sleep(t.Context(), d) }); n != 0 {
			t.Errorf("Sleep(%v) allocates %v times", d, n)
		}
	}
}
