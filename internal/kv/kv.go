// Package kv defines the transactional, ordered key-value interface through which services store their own records.
//
//	err := bucket.Update(func(tx kv.Txn) error {
//		b, err := tx.Get("tag/me/app/1.0")
//		…
//		return tx.Set("tag/me/app/1.0", b)
//	})
//
// Package node/store implements it on Badger, and [Mem] in memory for tests.
package kv

import (
	"errors"
	"iter"
)

// ErrNotFound says that a key has no value.
var ErrNotFound = errors.New("no such key")

// Txn is a transaction. It is valid only until the View or Update callback returns. The caller owns the returned
// values.
type Txn interface {
	// Get returns the value of a key, or ErrNotFound.
	Get(key string) ([]byte, error)
	// Set and Delete are allowed only in Update. A transaction holds about 1 MB.
	Set(key string, value []byte) error
	Delete(key string) error
	// Each iterates in byte order over the keys with the given prefix, starting at prefix+from. It yields keys without
	// the prefix. It sees the transaction's earlier writes; do not write while iterating. Unreadable values are
	// skipped and reported by Err.
	Each(prefix, from string) iter.Seq2[string, []byte]
	// Err returns any read error that Each encountered.
	Err() error
}

// Keys is like tx.Each but yields only keys. It avoids reading the values if tx supports that.
func Keys(tx Txn, prefix, from string) iter.Seq[string] {
	if k, ok := tx.(interface {
		Keys(prefix, from string) iter.Seq[string]
	}); ok {
		return k.Keys(prefix, from)
	}
	return func(yield func(string) bool) {
		for key := range tx.Each(prefix, from) {
			if !yield(key) {
				return
			}
		}
	}
}

// Bucket is a map with transactions, one writer at a time.
type Bucket interface {
	// View runs fn on a read-only snapshot.
	View(fn func(Txn) error) error
	// Update runs fn and commits its writes atomically and durably. If fn fails, it writes nothing and returns fn's
	// error.
	Update(fn func(Txn) error) error
}

// MakeRoom is like b.Update, for writes that free space or change quotas. If the bucket has reserved space, it works
// on a full disk too.
func MakeRoom(b Bucket, fn func(Txn) error) error {
	if spare, ok := b.(interface {
		MakeRoom(fn func(Txn) error) error
	}); ok {
		return spare.MakeRoom(fn)
	}
	return b.Update(fn)
}

// UpdateUnsynced is like b.Update, but need not wait for the disk. The writes survive the end of the process. A power
// cut can lose them until a later Update of b has written something.
func UpdateUnsynced(b Bucket, fn func(Txn) error) error {
	if later, ok := b.(interface {
		UpdateUnsynced(fn func(Txn) error) error
	}); ok {
		return later.UpdateUnsynced(fn)
	}
	return b.Update(fn)
}
