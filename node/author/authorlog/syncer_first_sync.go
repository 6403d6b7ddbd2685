package authorlog

import (
	"slices"
	"sync"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/lru"
)

// SyncState says how far a node has come with the first comparison of logs since its start.
type SyncState int

// The states of the first comparison.
const (
	SyncNoPeer  SyncState = iota // no peer is connected
	SyncRunning                  // a comparison is running, or about to start
	SyncFailed                   // it failed with all connected peers, and will be retried
	SyncDone                     // a peer's logs are stored and indexed; this state is final
)

// firstSync tracks the comparisons of logs until the first is complete.
type firstSync struct {
	mu        sync.Mutex
	running   int
	succeeded bool
	done      bool
	failed    *lru.LRU[peer.ID, bool] // peers whose latest comparison failed
}

func newFirstSync() *firstSync {
	return &firstSync{failed: lru.New[peer.ID, bool](maxQueuedPeers)}
}

// onConnect notes that a comparison with p is about to start.
func (f *firstSync) onConnect(p peer.ID) { f.failed.Delete(p) }

// begin notes that a comparison with p starts. The caller passes its result to end.
func (f *firstSync) begin(p peer.ID) (end func(error)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.running++
	f.failed.Delete(p)
	return func(err error) {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.running--
		if err == nil {
			f.succeeded = true
		} else {
			f.failed.Set(p, true)
		}
		// A comparison skips the logs that another one is downloading, so all must have ended.
		if f.succeeded && f.running == 0 {
			f.done = true
		}
	}
}

// state returns the state of a node that is connected to the given peers.
func (f *firstSync) state(connected func() []peer.ID) SyncState {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.done {
		return SyncDone
	}
	isPending := func(p peer.ID) bool {
		_, hasFailed := f.failed.Peek(p)
		return !hasFailed
	}
	switch peers := connected(); {
	case len(peers) == 0:
		return SyncNoPeer
	case slices.ContainsFunc(peers, isPending):
		return SyncRunning
	}
	return SyncFailed
}

// FirstSync returns the state of the first comparison of logs. Until it is done, the node may lack any log.
func (syncer *Syncer) FirstSync() SyncState {
	return syncer.firstSync.state(syncer.deps.Net.Connected)
}
