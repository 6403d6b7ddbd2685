package identity

import (
	"fmt"
	"sync/atomic"
)

// Restored is that the keys of an author come from a backup, and that it is not known yet
// how long the log is by now: nothing may be signed. Nil: they do not.
type Restored struct {
	settle func() error
	lacks  atomic.Pointer[string] // nil: nothing any more
}

// NewRestored is for keys that have a mark on the disk, which settle takes away.
func NewRestored(settle func() error) *Restored {
	r := &Restored{settle: settle}
	r.Say("no other node has answered yet")
	return r
}

// Unsure reports whether nothing may be signed.
func (r *Restored) Unsure() bool { return r != nil && r.lacks.Load() != nil }

// Lacks says what is missing, "" where nothing is.
func (r *Restored) Lacks() string {
	if r == nil {
		return ""
	}
	if lacks := r.lacks.Load(); lacks != nil {
		return *lacks
	}
	return ""
}

// Say keeps what is missing.
func (r *Restored) Say(lacks string) { r.lacks.Store(&lacks) }

// Settle has the author sign from now on, after a restart too.
func (r *Restored) Settle() error {
	if !r.Unsure() {
		return nil
	}
	if err := r.settle(); err != nil {
		return fmt.Errorf("noting that restored data may sign: %w", err)
	}
	r.lacks.Store(nil)
	return nil
}
