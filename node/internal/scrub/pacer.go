package scrub

import (
	"context"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
)

const (
	// A slow check pauses after each burst, and so reads at most 8 MiB a second.
	burstSize  = 4 << 20
	burstPause = 500 * time.Millisecond
	// minReadCost is charged for a short read, because small files cost seeks.
	minReadCost = 32 << 10
	// quietPeriod is how long clients still count as active after a request, to cover the gaps between requests.
	quietPeriod = 500 * time.Millisecond
)

// newPacer returns a function for one goroutine to call after each read. It limits the rate while slow returns true.
func newPacer(ctx context.Context, slow func() bool) func(n int) {
	read := 0
	return func(n int) {
		if read += max(n, minReadCost); read < burstSize {
			return
		}
		read = 0
		if slow() {
			retry.Sleep(ctx, burstPause)
		}
	}
}

func always() bool { return true }

// activity tracks whether clients are pulling.
type activity struct {
	mu      sync.Mutex
	active  int
	lastEnd time.Time
}

func (a *activity) begin() (end func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.active++
	return func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.active--
		a.lastEnd = time.Now()
	}
}

func (a *activity) isBusy() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.active > 0 || time.Since(a.lastEnd) < quietPeriod
}
