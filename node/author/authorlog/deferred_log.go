package authorlog

import (
	"errors"
	"maps"
	"sync"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/reconcile"
)

var errDeferred = errors.New("this job signs from proofs")

// A DeferredLog keeps a job from downloading its author's log. It collects the heads that would have caused a download,
// so that the signer can compare them with the keeper's. The zero value defers nothing.
type DeferredLog struct {
	mu     sync.Mutex
	author ledger.AuthorID
	heads  map[peer.ID]reconcile.Head // each peer's longest; not verified
}

// Begin stops downloads of author's log.
func (d *DeferredLog) Begin(author ledger.AuthorID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.author, d.heads = author, map[peer.ID]reconcile.Head{}
}

// End allows them again.
func (d *DeferredLog) End() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.author = ""
}

// Has reports whether author's log is deferred.
func (d *DeferredLog) Has(author ledger.AuthorID) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return author != "" && author == d.author
}

// Heads returns what peers have claimed about the log while it was deferred.
func (d *DeferredLog) Heads() map[peer.ID]reconcile.Head {
	d.mu.Lock()
	defer d.mu.Unlock()
	return maps.Clone(d.heads)
}

func (d *DeferredLog) record(from peer.ID, h reconcile.Head) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if old, ok := d.heads[from]; h.Size >= old.Size && (ok || len(d.heads) < maxQueuedPeers) {
		d.heads[from] = h
	}
}
