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

// A piece waits for others to be hashed with it, but adds little to how long all takes:
const (
	// minBatchWait is how long it may always wait,
	minBatchWait = 2 * time.Millisecond
	// batchWaitFraction what part of the time for which pieces have been coming,
	batchWaitFraction = 1. / 50
	// maxBatchWait and how long at most.
	maxBatchWait = 50 * time.Millisecond
	// quickGap is how long the next one takes at most, where they come quickly: with slower ones
	// little is saved.
	quickGap = 8 * time.Millisecond
	// idleGap is when pieces have stopped coming.
	idleGap = time.Second
)

// A batchHasher has pieces that came whole hashed several at once, of whichever torrents, for that
// costs less than one by one. They are hashed out of the memory that they were written from.
type batchHasher struct {
	outstanding atomic.Int64 // bytes that peers were asked for, of which none came

	mu      sync.Mutex
	waiting []*hashJob
	began   time.Time     // when the first piece came since a pause
	latest  time.Time     // when one came
	gap     time.Duration // between two of them, of late
	timer   *time.Timer   // flushes; it runs while a piece waits
}

// An hashJob is a piece that came whole, in one block.
type hashJob struct {
	metainfo.Whole
	buf    *[]byte       // of pieceBuffers, has Data
	urgent func() bool   // somebody waits for its verdict
	hashed chan struct{} // closed when its verdict is in
}

func newBatchHasher() *batchHasher {
	h := &batchHasher{}
	h.timer = time.AfterFunc(time.Hour, h.flush)
	h.timer.Stop()
	return h
}

// wait waits until the piece is hashed, or, where the file was closed before it was written,
// for that.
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

// add takes a piece that was written.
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
	patience := min(max(time.Duration(batchWaitFraction*float64(now.Sub(h.began))), minBatchWait), maxBatchWait)
	alone := h.gap > min(patience/2, quickGap)
	if n == 1 {
		h.timer.Reset(patience)
	}
	h.mu.Unlock()
	if n >= lanes.Width || alone || a.urgent() {
		h.flush()
	}
}

// flush has all hashed that wait.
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
