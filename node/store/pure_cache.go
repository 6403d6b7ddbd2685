package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"

	"github.com/dgraph-io/badger/v4"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/store/recordkind"
)

// pureCacheFile is an empty file. It says that all records are disposable, so that damage is repaired at once. It is
// removed before any other record is written. An earlier version may have written records without doing that, so it
// counts only while the lock file has its stamp.
const pureCacheFile = "pure-cache"

// A pureCacheMarker is the state of the pureCacheFile.
type pureCacheMarker struct {
	mu    sync.Mutex
	isSet bool
	onEnd func() // may be nil
}

func (s *Store) markerPath() string { return filepath.Join(s.disk.dir, pureCacheFile) }

// readMarker reads the pureCacheFile, and removes it if it is void. It must run before the lock file is stamped.
func (s *Store) readMarker() error {
	_, err := os.Stat(s.markerPath())
	s.marker.isSet = err == nil
	if s.lock.isStamped() {
		return nil
	}
	return s.UnmarkPureCache()
}

// IsPureCache reports whether [OpenSmall] would repair this database if it were damaged.
func (s *Store) IsPureCache() bool {
	s.marker.mu.Lock()
	defer s.marker.mu.Unlock()
	return s.marker.isSet
}

// MarkIfPureCache marks the database as a pure cache if mayBe is set and all its records are disposable, and removes
// the mark otherwise. self is the node's own author. No other call may run at the same time.
func (s *Store) MarkIfPureCache(self ledger.AuthorID, mayBe bool) error {
	s.self = self
	var isPure bool
	err := s.view(func(txn *badger.Txn) (err error) {
		isPure, err = s.hasOnlyDisposable(txn)
		return err
	})
	if err != nil || !isPure || !mayBe {
		return errors.Join(err, s.UnmarkPureCache())
	}
	if s.IsPureCache() {
		return nil
	}
	s.marker.isSet = true // first, because a failed write may leave the file
	if err := errors.Join(s.lock.sync(), durable.Write(s.markerPath(), nil, 0o600)); err != nil {
		s.log.Warn("cannot mark the node as a pure cache; the next start tries again", "err", err)
		return s.UnmarkPureCache()
	}
	return nil
}

// OnPureCacheEnd sets a callback that runs before the database stops being a pure cache. It must not use the store.
func (s *Store) OnPureCacheEnd(f func()) {
	s.marker.mu.Lock()
	defer s.marker.mu.Unlock()
	s.marker.onEnd = f
}

// UnmarkPureCache durably removes the mark of a pure cache. Writes of records do that by themselves.
func (s *Store) UnmarkPureCache() error {
	s.marker.mu.Lock()
	defer s.marker.mu.Unlock()
	if !s.marker.isSet {
		return nil
	}
	if s.marker.onEnd != nil {
		s.marker.onEnd()
	}
	if err := errors.Join(os.RemoveAll(s.markerPath()), durable.SyncDir(s.disk.dir)); err != nil {
		return fmt.Errorf("recording that the node is more than a cache: %w", err)
	}
	s.marker.isSet = false
	return nil
}

// beforeSet must succeed before a record of a bucket or a log is written.
func (s *Store) beforeSet(key string, value []byte) error {
	if !recordkind.IsDeclared(key) {
		s.log.Debug("record is not declared in package recordkind", "key", key) // scenarios fail on this line
	}
	if s.isOwnHead(key) { // an entry on top of a misread log would fork it
		return s.Verify()
	}
	if !s.IsPureCache() || s.isDisposable(key, value) {
		return nil
	}
	return s.UnmarkPureCache()
}
