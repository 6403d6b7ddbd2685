package store

import (
	"errors"
	"fmt"
	"iter"
	"sync"

	"github.com/dgraph-io/badger/v4"

	"github.com/dockchains/dockchain/node/kv"
)

// Rooms above that keep records of their own have a bucket each; what is in it is
// specified there.
//
//	registry/…   node/registry: repositories, tags, links, uploads
//	notify/…     node/notify: events, statistics, outbox
//	upstream/…   node/exchange: answers of third-party registries, pulls
//	bandwidth/…  node/bandwidth: limits that were set while the node ran
//	storage/…    node/exchange: pins, what is followed, when what was used
//	sharing/…    node/internal/mirror: images of other registries that this node shares
//	standing/…   node/internal/trustpolicy: as whose images things ran here
const (
	registryPrefix = "registry/"
	notifyPrefix   = "notify/"
	upstreamPrefix = "upstream/"
	storagePrefix  = "storage/"
	limitsPrefix   = "bandwidth/"
	sharingPrefix  = "sharing/"
	standingPrefix = "standing/"
)

// buckets have a lock each, under which a transaction reads before it writes.
type buckets struct{ registry, notify, upstream, storage, limits, sharing, standing sync.Mutex }

// Registry is the bucket of the local registry.
func (s *Store) Registry() kv.Bucket { return bucket{s, registryPrefix, &s.buckets.registry} }

// Notify is the bucket of notifications and statistics.
func (s *Store) Notify() kv.Bucket { return bucket{s, notifyPrefix, &s.buckets.notify} }

// Upstream is the bucket of what third-party registries said.
func (s *Store) Upstream() kv.Bucket { return bucket{s, upstreamPrefix, &s.buckets.upstream} }

// Storage is the bucket of what is kept on the disk, and why.
func (s *Store) Storage() kv.Bucket { return bucket{s, storagePrefix, &s.buckets.storage} }

// Limits is the bucket of the limits that the user set.
func (s *Store) Limits() kv.Bucket { return bucket{s, limitsPrefix, &s.buckets.limits} }

// Sharing is the bucket of what this node shares.
func (s *Store) Sharing() kv.Bucket { return bucket{s, sharingPrefix, &s.buckets.sharing} }

// Standing is the bucket of how images stand with this user.
func (s *Store) Standing() kv.Bucket { return bucket{s, standingPrefix, &s.buckets.standing} }

type bucket struct {
	s       *Store
	prefix  string
	writing *sync.Mutex
}

// View implements kv.Bucket.
func (b bucket) View(fn func(kv.Txn) error) error {
	return b.s.view(func(txn *badger.Txn) error { return b.run(txn, fn) })
}

// Update implements kv.Bucket.
func (b bucket) Update(fn func(kv.Txn) error) error {
	b.writing.Lock()
	defer b.writing.Unlock()
	return b.s.update(func(txn *badger.Txn) error { return b.run(txn, fn) })
}

// MakeRoom is for kv.MakeRoom.
func (b bucket) MakeRoom(fn func(kv.Txn) error) error {
	b.writing.Lock()
	defer b.writing.Unlock()
	return b.s.updateWithReserve(func(txn *badger.Txn) (int64, int64, error) {
		t := &bucketTxn{txn: txn, prefix: b.prefix}
		err := errors.Join(fn(t), t.err)
		return t.records, t.values, err
	})
}

func (b bucket) run(txn *badger.Txn, fn func(kv.Txn) error) error {
	t := &bucketTxn{txn: txn, prefix: b.prefix}
	return errors.Join(fn(t), t.err)
}

type bucketTxn struct {
	txn    *badger.Txn
	prefix string
	err    error

	records, values int64 // bytes written, about, in the log and beside it
}

func (t *bucketTxn) Get(key string) ([]byte, error) {
	v, err := getBytes(t.txn, t.prefix+key)
	if errors.Is(err, ErrNotFound) {
		return nil, kv.ErrNotFound
	}
	return v, err
}

func (t *bucketTxn) Set(key string, value []byte) error {
	t.count(key, value)
	return t.txn.Set([]byte(t.prefix+key), value)
}

func (t *bucketTxn) Delete(key string) error {
	t.count(key, nil)
	return t.txn.Delete([]byte(t.prefix + key))
}

func (t *bucketTxn) count(key string, value []byte) {
	const head = 64 // of a record, more than enough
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

// Keys is Each without values.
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
