package memo

import (
	"os"
	"sync"
	"time"
)

// settleTime is how long a change counts as recent.
const settleTime = 500 * time.Millisecond

// A Version identifies the state of some data. Take it before you read the data.
type Version struct {
	// Number is different after each change.
	Number uint64
	// IsRecent means that the last change may still be in progress. Its writer may be about to update a copy in memory,
	// and a directory may change again within one tick of the file system's clock.
	IsRecent bool
}

// Join returns the version of all the data that the given versions stand for.
func Join(all ...Version) (sum Version) {
	for _, v := range all {
		sum.Number += v.Number
		sum.IsRecent = sum.IsRecent || v.IsRecent
	}
	return sum
}

// OfDir returns the version of a directory's list of files, which any program may change. It is zero if the directory
// is missing or unreadable.
func OfDir(path string) Version {
	info, err := os.Stat(path)
	if err != nil {
		return Version{}
	}
	return Version{Number: uint64(info.ModTime().UnixNano()), IsRecent: isRecent(info.ModTime())}
}

func isRecent(change time.Time) bool { return time.Since(change).Abs() < settleTime }

// A Counter counts changes. The zero value is ready, and safe for concurrent use.
type Counter struct {
	mu    sync.Mutex
	count uint64
	last  time.Time
}

// Add counts a change. Call it once readers can see the change, and before you report it as done.
func (c *Counter) Add() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.count++
	c.last = time.Now()
}

// Version returns the version after the changes so far.
func (c *Counter) Version() Version {
	c.mu.Lock()
	defer c.mu.Unlock()
	return Version{Number: c.count, IsRecent: isRecent(c.last)}
}
