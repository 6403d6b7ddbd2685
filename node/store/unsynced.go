package store

import (
	"errors"
	"fmt"
	"os"

	"github.com/dgraph-io/badger/v4"

	"github.com/dockchains/dockchain/internal/kv"
)

// Badger syncs either all writes or none. So unsynced writes stay in memory and in the unsyncedFile, and each
// transaction of their bucket starts by repeating them. The next commit thus includes them, and a power cut loses only
// the newest transactions.

const (
	// syncedKey is rewritten by each commit that includes unsynced writes.
	syncedKey = "meta/synced"
	// These limit what each transaction repeats.
	maxUnsyncedKeys, maxUnsyncedLog = 128, 64 << 10
)

// upstreamBucket is the only bucket that allows unsynced writes.
type upstreamBucket struct{ bucket }

// View implements kv.Bucket.
func (b upstreamBucket) View(fn func(kv.Txn) error) error {
	return b.s.viewWithUnsynced(func(txn *badger.Txn) error {
		_, err := b.run(txn, fn)
		return err
	})
}

// Update implements kv.Bucket.
func (b upstreamBucket) Update(fn func(kv.Txn) error) error {
	return b.update(fn, func(t *bucketTxn) bool { return len(t.changes) > 0 })
}

// UpdateUnsynced implements kv.UpdateUnsynced.
func (b upstreamBucket) UpdateUnsynced(fn func(kv.Txn) error) error {
	return b.update(fn, func(t *bucketTxn) bool {
		if len(t.changes) == 0 {
			return false
		}
		return !b.s.tryUnsynced(t)
	})
}

// update runs fn, and commits if finish then returns true.
func (b upstreamBucket) update(fn func(kv.Txn) error, finish func(*bucketTxn) bool) error {
	b.writing.Lock()
	defer b.writing.Unlock()
	commits := false
	err := b.s.transact(func(txn *badger.Txn) (bool, error) {
		t, err := b.runAfterUnsynced(txn, fn)
		if err == nil {
			commits = finish(t)
		}
		return commits, err
	})
	if err == nil && commits {
		b.s.forgetUnsynced()
	}
	return err
}

// MakeRoom implements kv.MakeRoom.
func (b upstreamBucket) MakeRoom(fn func(kv.Txn) error) error {
	b.writing.Lock()
	defer b.writing.Unlock()
	err := b.s.updateWithReserve(func(txn *badger.Txn) (int64, int64, error) {
		t, err := b.runAfterUnsynced(txn, fn)
		return t.records, t.values, err
	})
	if err == nil {
		b.s.forgetUnsynced()
	}
	return err
}

// runAfterUnsynced repeats the unsynced writes in txn, and runs fn. The caller holds b.writing.
func (b upstreamBucket) runAfterUnsynced(txn *badger.Txn, fn func(kv.Txn) error) (*bucketTxn, error) {
	t := &bucketTxn{store: b.s, txn: txn, prefix: b.prefix, changes: map[string][]byte{}}
	if c := b.s.unsynced.Load(); c != nil {
		if err := errors.Join(c.apply(txn), txn.Set([]byte(syncedKey), nil)); err != nil {
			return t, err
		}
		for key, value := range c.Values {
			t.count(key, value)
		}
	}
	err := fn(t)
	return t, errors.Join(err, t.err)
}

func (c *changeSet) apply(txn *badger.Txn) (err error) {
	for key, value := range c.Values {
		if value == nil {
			err = errors.Join(err, txn.Delete([]byte(upstreamPrefix+key)))
		} else {
			err = errors.Join(err, txn.Set([]byte(upstreamPrefix+key), value))
		}
	}
	return err
}

// isCommitted reports whether the snapshot txn includes c.
func (c *changeSet) isCommitted(txn *badger.Txn) bool {
	item, err := txn.Get([]byte(syncedKey))
	return err == nil && item.Version() > c.Since
}

// viewWithUnsynced is view, but fn also sees the unsynced writes.
func (s *Store) viewWithUnsynced(fn func(*badger.Txn) error) error {
	c := s.unsynced.Load() // before the snapshot, so that a concurrent commit is seen in one of them
	if c == nil {
		return s.view(fn)
	}
	return s.view(func(*badger.Txn) error {
		txn := s.db.NewTransaction(true)
		defer txn.Discard()
		if !c.isCommitted(txn) {
			if err := c.apply(txn); err != nil {
				return err
			}
		}
		return fn(txn)
	})
}

// tryUnsynced adds t's changes to the unsynced writes. If it returns false, the caller must commit them.
func (s *Store) tryUnsynced(t *bucketTxn) bool {
	last, next := s.unsynced.Load(), changeSet{Since: t.txn.ReadTs(), Values: t.changes}
	if last != nil {
		next.Since = last.Since
	}
	line := next.line()
	all := last.with(line)
	if all == nil || len(all.Values) > maxUnsyncedKeys || all.logSize > maxUnsyncedLog || s.failure() != nil {
		return false
	}
	if err := s.writeUnsyncedLog(line, all.logSize); err != nil {
		return false
	}
	s.unsynced.Store(all)
	s.writes.Add()
	select {
	case s.syncRequests <- struct{}{}:
	default:
	}
	return true
}

func (s *Store) forgetUnsynced() {
	if last := s.unsynced.Swap(nil); last != nil {
		_ = os.Remove(s.unsyncedPath()) // a file that stays is outdated
	}
}

// SyncRequests receives a value after unsynced writes. Its one reader should call [Store.Sync] soon.
func (s *Store) SyncRequests() <-chan struct{} { return s.syncRequests }

// Sync makes the writes of [kv.UpdateUnsynced] durable. If there are none, it is free.
func (s *Store) Sync() error {
	if s.unsynced.Load() == nil {
		return nil
	}
	err := s.upstream().update(func(kv.Txn) error { return nil }, func(t *bucketTxn) bool { return t.records > 0 })
	if err == nil {
		return nil
	}
	if logErr := s.syncUnsyncedLog(); logErr != nil && s.unsynced.Load() != nil { // this works on a full disk
		return fmt.Errorf("syncing records: %w", errors.Join(err, logErr))
	}
	return nil
}

// recoverUnsynced loads the unsynced writes that a crash has left.
func (s *Store) recoverUnsynced() error {
	log, _ := os.ReadFile(s.unsyncedPath()) // a power cut may lose it too
	c := decodeChanges(log)
	return s.view(func(txn *badger.Txn) error {
		if c == nil || c.isOutdated(txn) {
			_ = os.Remove(s.unsyncedPath()) // or the next unsynced write replaces it
			return nil
		}
		s.unsynced.Store(c)
		s.syncRequests <- struct{}{}
		return nil
	})
}

// isOutdated reports whether the database was replaced, or the bucket has changed, since c was written. A version
// without the unsyncedFile may have run since, and c must not undo a refusal that it has recorded.
func (c *changeSet) isOutdated(txn *badger.Txn) bool {
	it := txn.NewIterator(badger.IteratorOptions{Prefix: []byte(upstreamPrefix), AllVersions: true, SinceTs: c.Since})
	defer it.Close()
	it.Rewind()
	return it.Valid() || txn.ReadTs() < c.Since || c.isCommitted(txn)
}
