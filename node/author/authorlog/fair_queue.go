package authorlog

import (
	"context"
	"slices"
	"sync"

	"github.com/libp2p/go-libp2p/core/peer"
)

// fairQueue schedules sync jobs round-robin by peer. It limits the active jobs per peer, so that a busy or slow peer
// cannot delay the others.
type fairQueue struct {
	maxQueued int // maximum number of queued jobs per peer
	maxActive int // maximum number of running jobs per peer
	maxPeers  int // maximum number of peers with queued jobs

	mu      sync.Mutex
	waiting map[peer.ID][]syncJob // each peer's queued jobs; peers without any have no entry
	order   []peer.ID             // peers with queued jobs, in round-robin order
	busy    map[peer.ID]int
	changed chan struct{} // closed and replaced to wake workers that wait for a job
}

func newFairQueue(perPeer, atOnce, peers int) *fairQueue {
	return &fairQueue{
		maxQueued: perPeer, maxActive: atOnce, maxPeers: peers,
		waiting: map[peer.ID][]syncJob{}, busy: map[peer.ID]int{}, changed: make(chan struct{}),
	}
}

// add enqueues c. It returns false if the queue is full.
func (t *fairQueue) add(c syncJob) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	mine := t.waiting[c.from]
	if len(mine) >= t.maxQueued || (mine == nil && len(t.order) >= t.maxPeers) {
		return false
	}
	if mine == nil {
		t.order = append(t.order, c.from)
	}
	t.waiting[c.from] = append(mine, c)
	t.wake()
	return true
}

// take blocks until a job can run. The caller must call done when the job has finished.
func (t *fairQueue) take(ctx context.Context) (c syncJob, done func(), err error) {
	for {
		t.mu.Lock()
		c, ok := t.next()
		changed := t.changed
		t.mu.Unlock()
		if ok {
			return c, func() { t.done(c.from) }, nil
		}
		select {
		case <-ctx.Done():
			return c, nil, ctx.Err()
		case <-changed:
		}
	}
}

func (t *fairQueue) next() (syncJob, bool) {
	i := slices.IndexFunc(t.order, func(p peer.ID) bool { return t.busy[p] < t.maxActive })
	if i < 0 {
		return syncJob{}, false
	}
	p := t.order[i]
	t.order = slices.Delete(t.order, i, i+1)
	c := t.waiting[p][0]
	if rest := t.waiting[p][1:]; len(rest) > 0 {
		t.waiting[p], t.order = rest, append(t.order, p)
	} else {
		delete(t.waiting, p)
	}
	t.busy[p]++
	return c, true
}

func (t *fairQueue) done(p peer.ID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.busy[p]--; t.busy[p] == 0 {
		delete(t.busy, p)
	}
	t.wake()
}

func (t *fairQueue) wake() {
	close(t.changed)
	t.changed = make(chan struct{})
}
