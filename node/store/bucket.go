package store

import (
	"errors"
	"fmt"
	"iter"
	"sync"

	"github.com/dgraph-io/badger/v4"

	"github.com/dockchains/dockchain/internal/kv"
)

// Packages that store their own records each get a bucket (a key prefix), and document its contents:
//
//	registry/…   local registry: repositories, tags, links, uploads
//	notify/…     notifications: events, statistics, outbox
//	upstream/…   cached responses of upstream registries, pulls
//	bandwidth/…  bandwidth limits set at run time
//	storage/…    retention: pins, followed repositories, times of last use
//	sharing/…    node/cache/mirror: shared images from other registries
//	standing/…   node/trust/trustpolicy: authors of the images that ran locally
const (
	registryPrefix = "registry/"
	notifyPrefix   = "notify/"
	upstreamPrefix = "upstream/"
	storagePrefix  = "storage/"
	limitsPrefix   = "bandwidth/"
	sharingPrefix  = "sharing/"
	standingPrefix = "standing/"
)

// buckets holds one mutex per bucket, which serializes its read-write transactions.
type buckets struct{ registry, notify, upstream, storage, limits, sharing, standing sync.Mutex }

// Registry returns the bucket of the local registry.
func (s *Store) Registry() kv.Bucket { return bucket{s, registryPrefix, &s.buckets.registry} }

// Notify returns the bucket for notifications and statistics.
func (s *Store) Notify() kv.Bucket { return bucket{s, notifyPrefix, &s.buckets.notify} }

// Upstream returns the bucket for cached responses of upstream registries.
func (s *Store) Upstream() kv.Bucket { return s.upstream() }

func (s *Store) upstream() upstreamBucket {
	return upstreamBucket{bucket{s, upstreamPrefix, &s.buckets.upstream}}
}

// Storage returns the bucket for pins and other retention records.
func (s *Store) Storage() kv.Bucket { return bucket{s, storagePrefix, &s.buckets.storage} }

// Limits returns the bucket for the user's bandwidth limits.
func (s *Store) Limits() kv.Bucket { return bucket{s, limitsPrefix, &s.buckets.limits} }

// Sharing returns the bucket for shared images from other registries.
func (s *Store) Sharing() kv.Bucket { return bucket{s, sharingPrefix, &s.buckets.sharing} }

// Standing returns the bucket for the records behind image reputation scores.
func (s *Store) Standing() kv.Bucket { return bucket{s, standingPrefix, &s.buckets.standing} }

type bucket struct {
	s       *Store
	prefix  string
	writing *sync.Mutex
}

// View implements kv.Bucket.
func (b bucket) View(fn func(kv.Txn) error) error {
	return b.s.view(func(txn *badger.Txn) error {
		_, err := b.run(txn, fn)
		return err
	})
}

// Update implements kv.Bucket.
func (b bucket) Update(fn func(kv.Txn) error) error {
	b.writing.Lock()
	defer b.writing.Unlock()
	return b.s.transact(func(txn *badger.Txn) (bool, error) {
		t, err := b.run(txn, fn)
		return t.records > 0, err
	})
}

// MakeRoom is like Update, but may use the reserved space on a full disk. See kv.MakeRoom.
func (b bucket) MakeRoom(fn func(kv.Txn) error) error {
	b.writing.Lock()
	defer b.writing.Unlock()
	return b.s.updateWithReserve(func(txn *badger.Txn) (int64, int64, error) {
		t, err := b.run(txn, fn)
		return t.records, t.values, err
	})
}

func (b bucket) run(txn *badger.Txn, fn func(kv.Txn) error) (*bucketTxn, error) {
	t := &bucketTxn{store: b.s, txn: txn, prefix: b.prefix}
	err := fn(t)
	return t, errors.Join(err, t.err)
}

type bucketTxn struct {
	store  *Store
	txn    *badger.Txn
	prefix string
	err    error

	changes map[string][]byte // if not nil, it collects the writes; see changeSet

	records, values int64 // approximate bytes written so far to Badger's write-ahead log and value log, respectively
}

func (t *bucketTxn) Get(key string) ([]byte, error) {
	v, err := getBytes(t.txn, t.prefix+key)
	if errors.Is(err, ErrNotFound) {
		return nil, kv.ErrNotFound
	}
	return v, err
}

func (t *bucketTxn) Set(key string, value []byte) error {
	if err := t.store.beforeSet(t.prefix+key, value); err != nil {
		return err
	}
	t.count(key, value)
	if t.changes != nil {
		t.changes[key] = append([]byte{}, value...)
	}
	return t.txn.Set([]byte(t.prefix+key), value)
}

func (t *bucketTxn) Delete(key string) error {
	t.count(key, nil)
	if t.changes != nil {
		t.changes[key] = nil
	}
	return t.txn.Delete([]byte(t.prefix + key))
}

func (t *bucketTxn) count(key string, value []byte) {
	const head = 64 // upper bound of the per-record overhead
	n := int64(head + len(t.prefix) + len(key))
	t.records += n
	if len(value) < valueThreshold {
		t.records += int64(len(value))
	} else {
		t.values += n + int64(len(value))
	}
}

func (t *bucketTxn) Each(prefix, from string) iter.Seq2[string, []byte] {
	return func(yield func(string, []byte) bool) {
		for key, item := range each(t.txn, t.prefix+prefix, from, true) {
			v, err := item.ValueCopy(nil)
			if err != nil {
				t.err = errors.Join(t.err, fmt.Errorf("reading %s: %w", t.prefix+prefix+key, err))
				continue
			}
			if !yield(key, v) {
				return
			}
		}
	}
}

// Keys iterates in order over the keys under prefix, starting at prefix+from. It yields them without the prefix, and
// reads no values.
func (t *bucketTxn) Keys(prefix, from string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for key := range each(t.txn, t.prefix+prefix, from, false) {
			if !yield(key) {
				return
			}
		}
	}
}

func (t *bucketTxn) Err() error { return t.err }
