package authorlog

import (
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/libp2p/go-libp2p/core/peer"
)

// Signer signs for "me".
type Signer struct {
	*Room

	Restoration *Restoration
	log         *slog.Logger
	AppendMu    sync.Mutex // one entry at a time: sequence numbers are in order
	identity    atomic.Pointer[currentIdentity]
	quickChecks quickChecks
}

// NewSigner has the ledger ask, before it appends to this author's log, whether that is
// whole.
func NewSigner(r *Room, log *slog.Logger) *Signer {
	x := &Signer{Room: r, log: log}
	x.Restoration = &Restoration{signer: x, copies: r.CopyFinder, holders: map[peer.ID]bool{}, witnesses: map[string]bool{}}
	x.UpdateIdentity()
	r.Ledger.Guard(r.Me.ID, x.EnsureReady)
	return x
}
