package imagesearch

import (
	"context"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

const (
	// maxPeerWait limits the wait for the first peer's logs. Connecting and comparing take about ten round trips.
	maxPeerWait  = 5 * time.Second
	peerWaitPoll = 25 * time.Millisecond
)

// peerWait lets the first searches of a node wait for the logs of its first peer.
type peerWait struct {
	isDialling func() bool
	firstSync  func() authorlog.SyncState
	// deadline is set by the first search that waits, and holds for all. One command sends several searches, and a
	// node that cannot catch up must not delay each of them.
	deadline func() time.Time
}

func newPeerWait(isDialling func() bool, firstSync func() authorlog.SyncState) peerWait {
	deadline := sync.OnceValue(func() time.Time { return time.Now().Add(maxPeerWait) })
	return peerWait{isDialling: isDialling, firstSync: firstSync, deadline: deadline}
}

// state is firstSync, but counts a dial as the start of a comparison.
func (w peerWait) state() authorlog.SyncState {
	isDialling := w.isDialling() // first, so that a dial which ends now is seen as a peer
	state := w.firstSync()
	if isDialling && state != authorlog.SyncDone {
		return authorlog.SyncRunning
	}
	return state
}

// await blocks while the node is dialling or comparing logs for the first time, but not beyond the deadline. It reports
// whether it has waited.
func (w peerWait) await(ctx context.Context) (hasWaited bool) {
	for w.state() == authorlog.SyncRunning && time.Now().Before(w.deadline()) {
		if !retry.Sleep(ctx, peerWaitPoll) {
			break
		}
		hasWaited = true
	}
	return hasWaited
}
