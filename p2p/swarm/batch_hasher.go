package swarm

import (
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/p2p/lanes"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Limits on how long a piece waits for a hash batch to fill.
const (
	// minBatchWait is the shortest timeout for collecting downloaded pieces to hash together.
	minBatchWait = 2 * time.Millisecond
	// batchWaitFraction sets the timeout for collecting downloaded pieces to hash together, as a fraction of the
	// transfer's duration so far.
	batchWaitFraction = 1. / 50
	// maxBatchWait is the longest timeout for collecting downloaded pieces to hash together.
	maxBatchWait = 50 * time.Millisecond
	// quickGap is the longest average time between arriving pieces at which it pays to hash several together.
	quickGap = 8 * time.Millisecond
	// idleGap is the time without arriving pieces after which the hasher restarts its timing, as for a new transfer.
	idleGap = time.Second
)

// A batchHasher hashes complete pieces of all torrents in batches, which is cheaper than one by one. It hashes them
// from their write buffers.
type batchHasher struct {
	outstanding atomic.Int64 // bytes requested from peers whose responses have not started
	suspended   atomic.Int32 // calls of suspendBatching that have not resumed

	mu      sync.Mutex
	waiting []*hashJob
	began   time.Time     // arrival of the first piece after an idle period
	latest  time.Time     // arrival of the latest piece
	gap     time.Duration // moving average of the time between pieces
	timer   *time.Timer   // calls flush; armed while pieces wait
}

// A hashJob is a piece that arrived as a single block and waits to be verified.
type hashJob struct {
	metainfo.Whole
	buf    *[]byte       // pooled buffer that holds the piece's data
	urgent func() bool   // reports whether a reader is waiting for the piece
	hashed chan struct{} // closed when the result is set
}

func newBatchHasher() *batchHasher {
	h := &batchHasher{}
	h.timer = time.AfterFunc(time.Hour, h.flush)
	h.timer.Stop()
	return h
}

// wait blocks until the piece is hashed and returns the result. It returns os.ErrClosed if the given channel is closed
// first.
func (a *hashJob) wait(closed <-chan struct{}) (digest.Digest, error) {
	select {
	case <-a.hashed:
		return a.Digest, a.Err
	case <-closed:
		return "", os.ErrClosed
	}
}

func (a *hashJob) end() {
	pieceBuffers.Put(a.buf)
	a.buf, a.Data = nil, nil
	close(a.hashed)
}

// add queues a written piece for hashing.
func (h *batchHasher) add(a *hashJob) {
	now := time.Now()
	h.mu.Lock()
	if now.Sub(h.latest) > idleGap {
		h.began, h.gap = now, 0
	} else {
		h.gap += (now.Sub(h.latest) - h.gap) / 8
	}
	h.latest = now
	h.waiting = append(h.waiting, a)
	n := len(h.waiting)
	timeout := min(max(time.Duration(batchWaitFraction*float64(now.Sub(h.began))), minBatchWait), maxBatchWait)
	alone := h.gap > min(timeout/2, quickGap)
	if n == 1 {
		h.timer.Reset(timeout)
	}
	h.mu.Unlock()
	if n >= lanes.Width || alone || h.suspended.Load() > 0 || a.urgent() {
		h.flush()
	}
}

// suspendBatching hashes pieces without delay until resume is called. Call it before closing a torrent: the library
// then waits for that torrent's pending hashes, under locks that stop all other transfers.
func (h *batchHasher) suspendBatching() (resume func()) {
	h.suspended.Add(1)
	h.flush()
	return func() { h.suspended.Add(-1) }
}

// flush hashes all queued pieces in the background.
func (h *batchHasher) flush() {
	h.mu.Lock()
	all := h.waiting
	h.waiting = nil
	h.timer.Stop()
	h.mu.Unlock()
	if len(all) == 0 {
		return
	}
	go func() {
		pieces := make([]*metainfo.Whole, len(all))
		for i, a := range all {
			pieces[i] = &a.Whole
		}
		metainfo.VerifyAll(pieces)
		for _, a := range all {
			a.end()
		}
	}()
}
