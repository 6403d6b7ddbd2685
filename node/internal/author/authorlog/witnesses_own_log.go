package authorlog

import (
	"github.com/dockchains/dockchain/internal/iolock"
)

// OwnLog records whether this node is known to have all entries of its own log.
type OwnLog struct {
	Mu       iolock.Lock
	Complete bool // peers and witnesses were asked, and the local copy of this node's log lacks no entries
}

// Wake makes the background loop ask the witnesses to cosign this node's log now.
func (witnesses *Witnesses) Wake() { wake(witnesses.Set.grown) }

// InvalidateOwnLog makes the next append to this node's log first ask peers and witnesses whether the local copy lacks
// entries.
func (witnesses *Witnesses) InvalidateOwnLog() {
	witnesses.Own.Mu.Lock()
	defer witnesses.Own.Mu.Unlock()
	witnesses.Own.Complete = false
}
