package registry

import "github.com/dockchains/dockchain/internal/kv"

// maxBatch is the maximum number of concurrent repository updates that are committed in one database transaction.
const maxBatch = 64

// batcher lets concurrent changes share one transaction.
type batcher struct {
	bucket kv.Bucket
	groups *kv.GroupCommitter[*change]
}

func newBatcher(bucket kv.Bucket) *batcher {
	b := &batcher{bucket: bucket}
	b.groups = kv.NewGroupCommitter(maxBatch, b.write)
	return b
}

// change is a pending write in a batch.
type change struct {
	do    func(kv.Txn) error
	frees bool // frees space, so it must work on a full disk
	err   error
}

// update runs do in a shared transaction, and returns once the result is durable. do may be called twice. If it
// returns an error it must not have written anything, because the transaction is still committed.
func (b *batcher) update(do func(kv.Txn) error) error { return b.run(&change{do: do}) }

// free is like update, for changes that free space. It also works on a full disk.
func (b *batcher) free(do func(kv.Txn) error) error { return b.run(&change{do: do, frees: true}) }

func (b *batcher) run(c *change) error {
	if err := b.groups.Commit(c); err != nil {
		return err
	}
	return c.err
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
