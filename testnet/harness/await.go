package testnet

import (
	"context"
	"fmt"
	"testing"
	"time"
)

const (
	// Patience is the timeout for awaited conditions. It is far longer than a passing test needs on any machine.
	Patience = 3 * time.Minute
	// The polling interval grows with the time already waited, because polling takes CPU from the nodes.
	minPollInterval, maxPollInterval = 10 * time.Millisecond, 200 * time.Millisecond
	// Short is the timeout for a fetch that is expected to find nothing. Finding an image and rejecting it may take
	// longer: use [Node.Refuses] for that.
	Short = 3 * time.Second
)

// Deadline returns a context with a generous timeout, for operations that must finish before the test times out.
func Deadline(t testing.TB) (context.Context, context.CancelFunc) {
	return context.WithTimeout(t.Context(), 4*Patience)
}

// Await polls until cond returns true, and fails the test after [Patience]. what names the condition in the failure.
func Await(t testing.TB, what string, cond func() bool) {
	t.Helper()
	AwaitNil(t, what, func() error {
		if !cond() {
			return fmt.Errorf("the condition is false")
		}
		return nil
	})
}

// AwaitNil polls try until it returns nil. After [Patience] it fails the test with the last error.
func AwaitNil(t testing.TB, what string, try func() error) {
	t.Helper()
	began := time.Now()
	for {
		err := try()
		if err == nil {
			return
		}
		if time.Since(began) > Patience {
			t.Fatalf("timed out after %s waiting for %s: %v", Patience, what, err)
		}
		time.Sleep(min(max(minPollInterval, time.Since(began)/8), maxPollInterval))
	}
}
