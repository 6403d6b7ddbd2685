package blobs

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/filesys"
)

// OnSync sets a function with which [Store.Sync] first makes the records about unsynced blobs durable. Set it before
// the store is used concurrently.
func (s *Store) OnSync(syncRecords func() error) { s.syncRecords = syncRecords }

// SyncRequests receives a value after blobs have become unsynced. Its one reader should call [Store.Sync] soon.
func (s *Store) SyncRequests() <-chan struct{} { return s.syncRequests }

func (s *Store) requestSync() {
	select {
	case s.syncRequests <- struct{}{}:
	default:
	}
}

// Sync makes the given blobs and their records durable. Call it before promising to keep a blob that you found in the
// store. It skips missing blobs, and deletes those that the disk could not write. If nothing is unsynced, it is free.
func (s *Store) Sync(all ...digest.Digest) error {
	errs := []error{s.syncRecords()}
	for _, d := range all {
		errs = append(errs, s.syncContent(d))
	}
	return errors.Join(append(errs, s.syncMoves())...)
}

// syncContent syncs the file of d and moves it into place, if it is unsynced. It does not sync the directory.
func (s *Store) syncContent(d digest.Digest) error {
	b := s.unsynced.get(d)
	if b == nil {
		return nil
	}
	s.mu.Lock() // waits for a file that is just arriving
	s.pruneUnsynced(d)
	f, err := s.files.Edit(s.unsyncedPath(d))
	s.mu.Unlock()
	switch {
	case err == nil:
		b.once.Do(func() { b.err = f.Sync() })
		err = errors.Join(s.moveSynced(d, b, f), f.Close())
	case errors.Is(err, fs.ErrNotExist):
		b.once.Do(func() {}) // another call has moved or deleted it
		err = b.err
	}
	if err != nil {
		return fmt.Errorf("syncing blob %s: %w", d, noSpace(err))
	}
	return nil
}

// moveSynced moves b's file f into place, or deletes it if its sync has failed.
func (s *Store) moveSynced(d digest.Digest, b *unsyncedBlob, f file) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.unsynced.get(d) != b {
		return b.err
	}
	if b.err != nil {
		return errors.Join(b.err, s.moveOut(d))
	}
	v, isVerified := s.verified.Get(d)
	ctime, _ := changeTime(s.Path(d))
	err := s.withAccounting(d, func() error {
		defer s.moves.Add(1)
		return s.files.Rename(s.unsyncedPath(d), s.SyncedPath(d))
	})
	if err != nil {
		return err
	}
	if err := filesys.TrySetMode(f, blobMode); err != nil {
		return fmt.Errorf("making read-only: %w", err)
	}
	if isVerified && ctime.Equal(v.ctime) {
		s.cacheStored(d) // the move has changed the ctime
	}
	return nil
}

// syncMoves makes the moves of moveSynced durable, including those of concurrent callers.
func (s *Store) syncMoves() error {
	moves := s.moves.Load()
	if moves == s.syncedMoves.Load() {
		return nil
	}
	if err := s.files.SyncDir(s.blobDir(digest.SHA256)); err != nil {
		return fmt.Errorf("syncing directory: %w", noSpace(err))
	}
	s.syncedMoves.Store(moves)
	return nil
}
