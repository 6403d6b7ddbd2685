package transfers

import (
	"sync"
	"time"

	"github.com/opencontainers/go-digest"
)

// maxLoggedReads limits the blobs in a ReadLog. Beyond it, a new blob replaces a random one.
const maxLoggedReads = 1 << 16

// A ReadLog holds the time at which clients and neighbours last read each blob. The garbage collector works out which
// images these reads used, so that requests need not.
type ReadLog struct {
	now func() time.Time

	mu sync.Mutex
	at map[digest.Digest]time.Time
}

// NewReadLog returns an empty ReadLog.
func NewReadLog(now func() time.Time) *ReadLog {
	return &ReadLog{now: now, at: map[digest.Digest]time.Time{}}
}

// Record notes that blob d is being read.
func (l *ReadLog) Record(d digest.Digest) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, known := l.at[d]; !known && len(l.at) >= maxLoggedReads {
		for other := range l.at {
			delete(l.at, other)
			break
		}
	}
	l.at[d] = l.now()
}

// IsEmpty reports whether nothing was read since the last Drain.
func (l *ReadLog) IsEmpty() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.at) == 0
}

// Drain returns the reads and empties l.
func (l *ReadLog) Drain() map[digest.Digest]time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := l.at
	l.at = map[digest.Digest]time.Time{}
	return all
}
