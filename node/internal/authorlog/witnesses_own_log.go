package authorlog

import (
	"sync"
)

// OwnLog is whether the log of this author is known to be whole.
type OwnLog struct {
	Mu       sync.Mutex
	Complete bool // others were asked, and nothing that they said forbids to sign
}

// Wake has the witnesses asked about this author's log now.
func (witnesses *Witnesses) Wake() { wake(witnesses.Set.grown) }

// InvalidateOwnLog has others asked again before the next word.
func (witnesses *Witnesses) InvalidateOwnLog() {
	witnesses.Own.Mu.Lock()
	defer witnesses.Own.Mu.Unlock()
	witnesses.Own.Complete = false
}
