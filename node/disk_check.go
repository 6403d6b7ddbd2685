package node

import (
	"errors"
	"os"
	"sync"
	"time"
)

// diskCheck is whether the disk takes files, as was seen last.
type diskCheck struct {
	mu      sync.Mutex
	at      time.Time
	problem string
}

// diskCheckTTL is how long a look serves: pages ask for the status all the time.
const diskCheckTTL = 5 * time.Second

// fault is why no file can be made in a directory, as on a disk whose inodes are used up. "": it can.
func (d *diskCheck) fault(dir string) string {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.at.IsZero() && time.Since(d.at) < diskCheckTTL {
		return d.problem
	}
	f, err := os.CreateTemp(dir, ".status-*")
	if err == nil {
		err = errors.Join(f.Close(), os.Remove(f.Name()))
	}
	d.at, d.problem = time.Now(), ""
	if err != nil {
		d.problem = err.Error()
	}
	return d.problem
}
