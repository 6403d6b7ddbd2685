package registry

import (
	"runtime"
	"sync"

	"github.com/dockchains/dockchain/internal/kv"
)

// maxBatch is the maximum number of concurrent repository updates that are committed in one database transaction.
const maxBatch = 64

// batcher implements group commit: concurrent changes share one transaction, because the sync dominates the cost. It
// has no goroutine. The first caller writes, and callers that arrive meanwhile form the next batch, which one of them
// writes.
type batcher struct {
	bucket kv.Bucket

	mu      sync.Mutex
	waiting []*change
	busy    bool // a batch is being written
}

// change is a pending write in a batch.
type change struct {
	do    func(kv.Txn) error
	frees bool // frees space, so it must work on a full disk
	err   error
	wake  chan bool // receives true once the write is done, or false if the waiter must write the queued changes
}

// update runs do in a shared transaction, and returns once the result is durable. do may be called twice. If it
// returns an error it must not have written anything, because the transaction is still committed.
func (b *batcher) update(do func(kv.Txn) error) error { return b.run(&change{do: do}) }

// free is like update, for changes that free space. It also works on a full disk.
func (b *batcher) free(do func(kv.Txn) error) error { return b.run(&change{do: do, frees: true}) }

func (b *batcher) run(c *change) error {
	c.wake = make(chan bool, 1)
	b.mu.Lock()
	b.waiting = append(b.waiting, c)
	lead := !b.busy
	b.busy = true
	b.mu.Unlock()
	if lead || !<-c.wake {
		b.lead(c)
	}
	return c.err
}

// lead performs one group commit: it writes c together with the changes queued behind it. It then wakes the goroutine
// that must write the next batch.
func (b *batcher) lead(c *change) {
	runtime.Gosched() // let the callers that the last batch woke join this one
	b.mu.Lock()
	n := min(len(b.waiting), maxBatch)
	batch := append([]*change(nil), b.waiting[:n]...)
	b.waiting = append([]*change(nil), b.waiting[n:]...)
	b.mu.Unlock()

	b.write(batch)
	for _, other := range batch {
		if other != c {
			other.wake <- true
		}
	}

	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.waiting) > 0 {
		b.waiting[0].wake <- false
		return
	}
	b.busy = false
}

// write commits a batch and sets each change's err. If the commit fails, for example because the batch is too big or
// the disk is full, it retries each change separately.
func (b *batcher) write(batch []*change) {
	failed := b.bucket.Update(func(tx kv.Txn) error {
		for _, c := range batch {
			c.err = c.do(tx)
		}
		return nil
	})
	if failed == nil {
		return
	}
	for _, c := range batch {
		c.err = failed
		switch {
		case c.frees:
			c.err = kv.MakeRoom(b.bucket, c.do)
		case len(batch) > 1:
			c.err = b.bucket.Update(c.do)
		}
	}
}
