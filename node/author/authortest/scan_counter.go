package authortest

import (
	"iter"
	"sync/atomic"

	"github.com/dockchains/dockchain/internal/kv"
)

// A ScanCounter is a bucket that counts the records that iterations visit.
type ScanCounter struct {
	Bucket             kv.Bucket
	InViews, InUpdates atomic.Int64
}

// View implements kv.Bucket.
func (c *ScanCounter) View(fn func(kv.Txn) error) error {
	return c.Bucket.View(func(tx kv.Txn) error { return fn(countingTxn{tx, &c.InViews}) })
}

// Update implements kv.Bucket.
func (c *ScanCounter) Update(fn func(kv.Txn) error) error {
	return c.Bucket.Update(func(tx kv.Txn) error { return fn(countingTxn{tx, &c.InUpdates}) })
}

type countingTxn struct {
	kv.Txn
	visited *atomic.Int64
}

func (t countingTxn) Each(prefix, from string) iter.Seq2[string, []byte] {
	return func(yield func(string, []byte) bool) {
		for key, value := range t.Txn.Each(prefix, from) {
			t.visited.Add(1)
			if !yield(key, value) {
				return
			}
		}
	}
}
