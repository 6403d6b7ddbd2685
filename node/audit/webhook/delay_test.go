package webhook

import (
	"fmt"
	"io"
	"net/http"
	"testing"
	"time"
)

func TestRetryDelay(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		backoff  time.Duration
		failures int
		mean     time.Duration
	}{
		{time.Second, 1, time.Second},
		{time.Second, 3, time.Second},
		{time.Second, 4, 2 * time.Second},
		{time.Second, 6, 8 * time.Second},
		{time.Second, 1000, 5 * time.Minute},
		{time.Hour, 1000, time.Hour},
	} {
		c := newClient(t, Config{Backoff: tt.backoff, Threshold: 3})
		lo, hi := tt.mean, tt.mean
		for range 200 {
			d := c.RetryDelay(tt.failures)
			lo, hi = min(lo, d), max(hi, d)
		}
		if lo < tt.mean/2 || hi > tt.mean*3/2 || hi-lo < tt.mean/2 {
			t.Errorf("backoff %v: RetryDelay(%d) spans %v to %v, want %v ±50%%",
				tt.backoff, tt.failures, lo, hi, tt.mean)
		}
	}
}

func TestRetryAfter(t *testing.T) {
	t.Parallel()
	for header, want := range map[string]time.Duration{
		"":           0,
		"soon":       0,
		"-1":         0,
		"7":          7 * time.Second,
		"2147483647": 5 * time.Minute,
	} {
		_, err := post(t, Config{}, Request{}, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Retry-After", header)
			w.WriteHeader(http.StatusTooManyRequests)
		})
		if got := RetryAfter(fmt.Errorf("wrapped: %w", err)); got != want {
			t.Errorf("header %q: RetryAfter = %v, want %v", header, got, want)
		}
	}
	if got := RetryAfter(io.EOF); got != 0 {
		t.Errorf("RetryAfter(io.EOF) = %v, want 0", got)
	}
}
