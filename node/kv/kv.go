// Package kv is what the services that keep records of their own know of the
// database: an ordered map of their own, with transactions.
//
//	err := bucket.Update(func(tx kv.Txn) error {
//		b, err := tx.Get("tag/me/app/1.0")
//		…
//		return tx.Set("tag/me/app/1.0", b)
//	})
//
// Package node/store keeps buckets in Badger, [Mem] in memory for tests.
package kv

import (
	"errors"
	"iter"
)

// ErrNotFound says that a key has no value.
var ErrNotFound = errors.New("no such key")

// Txn is one transaction. It must not be used after the function that it was
// given to has returned. Values that it returns are the caller's.
type Txn interface {
	// Get returns the value of a key, or ErrNotFound.
	Get(key string) ([]byte, error)
	// Set and Delete are for Update alone. A transaction holds about 2 MB.
	Set(key string, value []byte) error
	Delete(key string) error
	// Each goes through the keys that begin with prefix in ascending order of
	// bytes, from the first that is not less than prefix+from. The keys it gives
	// lack the prefix. It sees what the transaction wrote before it began; do not
	// write while it runs. What it cannot read it skips, and Err tells.
	Each(prefix, from string) iter.Seq2[string, []byte]
	// Err is the first error of an Each.
	Err() error
}

// Keys goes through the keys as Each does, without reading their values where tx can do
// without.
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
	// View reads one state of the map.
	View(fn func(Txn) error) error
	// Update writes everything that fn wrote, durably, or nothing if it returns
	// an error, and that error.
	Update(fn func(Txn) error) error
}

// MakeRoom is Update for what makes room, or says how much may be used: where a bucket
// keeps some back for that, it works on a full disk too.
func MakeRoom(b Bucket, fn func(Txn) error) error {
	if spare, ok := b.(interface {
		MakeRoom(fn func(Txn) error) error
	}); ok {
		return spare.MakeRoom(fn)
	}
	return b.Update(fn)
}
