package datadir

import (
	"errors"
	"os"
	"sync"
	"time"
)

// WriteCheck tests whether files can be created in a directory. The zero value is ready to use.
type WriteCheck struct {
	mu      sync.Mutex
	at      time.Time
	problem string
}

// writeCheckTTL is how long the result of testing whether a directory is writable is cached, because the web page
// polls the status.
const writeCheckTTL = 5 * time.Second

// Fault returns why no file can be created in one of dirs, such as a lack of inodes, or "" if one can.
func (d *WriteCheck) Fault(dirs ...string) string {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.at.IsZero() && time.Since(d.at) < writeCheckTTL {
		return d.problem
	}
	d.at, d.problem = time.Now(), ""
	for _, dir := range dirs {
		f, err := os.CreateTemp(dir, ".status-*")
		if err == nil {
			err = errors.Join(f.Close(), os.Remove(f.Name()))
		}
		if err != nil {
			d.problem = err.Error()
			break
		}
	}
	return d.problem
}
