package identity

import (
	"fmt"
	"sync/atomic"
)

// Restored blocks signing with keys that come from a backup, until the current length of the author's log is known. A
// nil Restored means that the keys were not restored.
type Restored struct {
	settle func() error
	lacks  atomic.Pointer[string] // why signing is blocked; nil once it is allowed
}

// NewRestored returns a Restored that blocks signing. The function settle must remove the file that marks the keys as
// restored.
func NewRestored(settle func() error) *Restored {
	r := &Restored{settle: settle}
	r.Say("no other node has answered yet")
	return r
}

// Unsure reports whether the length of the author's log is still unknown after a restore, which blocks signing.
func (r *Restored) Unsure() bool { return r != nil && r.lacks.Load() != nil }

// Lacks returns the reason why signing is blocked, or "" if it is allowed.
func (r *Restored) Lacks() string {
	if r == nil {
		return ""
	}
	if lacks := r.lacks.Load(); lacks != nil {
		return *lacks
	}
	return ""
}

// Say sets the reason why signing is blocked.
func (r *Restored) Say(lacks string) { r.lacks.Store(&lacks) }

// Settle allows the author to sign again. The change persists across restarts.
func (r *Restored) Settle() error {
	if !r.Unsure() {
		return nil
	}
	if err := r.settle(); err != nil {
		return fmt.Errorf("allowing the restored keys to sign: %w", err)
	}
	r.lacks.Store(nil)
	return nil
}
