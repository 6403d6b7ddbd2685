package scrub

import (
	"context"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
)

const (
	// A throttled integrity check pauses for burstPause after every burstSize bytes. With 4 MiB and 500 ms, it reads
	// at most 8 MiB a second.
	burstSize  = 4 << 20
	burstPause = 500 * time.Millisecond
	// minReadCost is the least number of bytes that one read counts for in the rate limit, because even a small file
	// costs a disk seek.
	minReadCost = 32 << 10
	// quietPeriod is how long clients still count as active after a request, to cover the gaps between requests.
	quietPeriod = 500 * time.Millisecond
)

// newPacer returns a rate limiter for disk reads. Call it with the byte count after each read, from one goroutine. It
// sleeps to limit the rate only while slow returns true.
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
