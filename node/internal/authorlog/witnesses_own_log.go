package authorlog

import (
	"sync"
)

// OwnLog records whether this node is known to have all entries of its own log.
type OwnLog struct {
	Mu       sync.Mutex
	Complete bool // the full check with peers and witnesses has passed
}

// Wake starts a cosigning round for this node's log now.
func (witnesses *Witnesses) Wake() { wake(witnesses.Set.grown) }

// InvalidateOwnLog forces a full check with peers and witnesses before the next append.
func (witnesses *Witnesses) InvalidateOwnLog() {
	witnesses.Own.Mu.Lock()
	defer witnesses.Own.Mu.Unlock()
	witnesses.Own.Complete = false
}
