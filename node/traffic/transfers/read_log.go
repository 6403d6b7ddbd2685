package transfers

import (
	"sync"
	"time"

	"github.com/opencontainers/go-digest"
)

// maxLoggedReads limits the blobs in a ReadLog. Beyond it, a new blob replaces a random one.
const maxLoggedReads = 1 << 16

// strangerAge is how old a stranger's read counts as. So strangers cannot push out an image that was used within that
// time, and cannot keep one from being evicted.
const strangerAge = 7 * 24 * time.Hour

// A ReadLog holds the time at which each blob was last read. The garbage collector works out which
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

// Record notes that a client or neighbour reads blob d.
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

// RecordStranger notes that somebody else reads blob d. It never displaces a later read, or that of another blob.
func (l *ReadLog) RecordStranger(d digest.Digest) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if at := l.now().Add(-strangerAge); at.After(l.at[d]) && len(l.at) < maxLoggedReads/2 {
		l.at[d] = at
	}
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
