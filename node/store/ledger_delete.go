package store

import (
	"context"
	"fmt"

	"github.com/dgraph-io/badger/v4"

	"github.com/dockchains/dockchain/ledger"
)

// forgetPrefix + author -> empty marks a log whose deletion is unfinished. Commits for the author fail while the
// marker exists.
const forgetPrefix = "ledger/forget/"

// logPrefixes returns the database key prefixes of the entries, Merkle hashes, derived state and temporary records of
// author's log.
func logPrefixes(author ledger.AuthorID) []string {
	var out []string
	for _, p := range []string{leafPrefix, hashPrefix, itemPrefix, redoPrefix, swapPrefix} {
		out = append(out, p+string(author)+"/")
	}
	return out
}

// Forget deletes author's log. It first replaces the log's head record with a deletion marker, so that the next Open
// can finish the deletion after a crash.
func (l Ledgers) Forget(ctx context.Context, author ledger.AuthorID) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	l.s.commits.sizes.invalidate(author)
	err := l.s.forgetHead(author)
	if err == nil {
		err = l.s.finishForgetting(author)
	}
	if err != nil {
		return fmt.Errorf("forgetting log of %s: %w", author, err)
	}
	return nil
}

// forgetHead starts deleting author's log. It deletes the head record (size, Merkle root and checkpoint) and the
// metadata, and marks the other records for deletion.
func (s *Store) forgetHead(author ledger.AuthorID) error {
	return s.delete(func(txn *badger.Txn) error {
		there, err := exists(txn, headPrefix+string(author))
		if err != nil {
			return err
		}
		swapping, err := exists(txn, swappingPrefix+string(author))
		if err != nil {
			return err
		}
		for _, prefix := range []string{headPrefix, faultPrefix, usagePrefix, stagePrefix, targetPrefix, replacedPrefix, swappingPrefix} {
			if err := txn.Delete([]byte(prefix + string(author))); err != nil {
				return err
			}
		}
		if !there && !swapping {
			return nil
		}
		return txn.Set([]byte(forgetPrefix+string(author)), nil)
	})
}

// delete runs a transaction that deletes up to a few hundred records. It works on a full disk, by using the disk space
// that the store sets aside for this purpose.
func (s *Store) delete(fn func(*badger.Txn) error) error {
	const atMost = 256 << 10
	s.writeMu.Lock()
	defer s.writeMu.Unlock()
	return s.updateWithReserve(func(txn *badger.Txn) (int64, int64, error) { return atMost, 0, fn(txn) })
}

// updateWithReserve runs a transaction that may use the reserved space on a full disk. fn returns how many bytes it
// writes to Badger's write-ahead log (records) and value log (values).
func (s *Store) updateWithReserve(fn func(*badger.Txn) (records, values int64, err error)) error {
	defer s.acquire()()
	if s.closed {
		return ErrClosed
	}
	txn := s.db.NewTransaction(true)
	defer txn.Discard()
	records, values, err := fn(txn)
	if err != nil || records+values == 0 {
		return err
	}
	end, err := s.disk.ensureSpace(records, values)
	if err != nil {
		return err
	}
	defer end()
	return txn.Commit()
}

// finishForgetting deletes a log's remaining records, then its deletion marker.
func (s *Store) finishForgetting(author ledger.AuthorID) error {
	defer s.acquire()()
	if s.closed {
		return ErrClosed
	}
	batch := s.db.NewWriteBatch()
	defer batch.Cancel()
	err := s.db.View(func(txn *badger.Txn) error {
		for _, prefix := range logPrefixes(author) {
			for rest := range each(txn, prefix, "", false) {
				if err := batch.Delete([]byte(prefix + rest)); err != nil {
					return err
				}
			}
		}
		return batch.Delete([]byte(applyPrefix + string(author)))
	})
	if err != nil {
		return err
	}
	if err := batch.Flush(); err != nil {
		return err
	}
	return s.db.Update(func(txn *badger.Txn) error { return txn.Delete([]byte(forgetPrefix + string(author))) })
}

// finishForgetAll completes all log deletions that a crash interrupted.
func (s *Store) finishForgetAll() error {
	var authors []ledger.AuthorID
	err := s.view(func(txn *badger.Txn) error {
		for author := range each(txn, forgetPrefix, "", false) {
			authors = append(authors, ledger.AuthorID(author))
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, author := range authors {
		if err := s.finishForgetting(author); err != nil {
			return fmt.Errorf("forgetting log of %s: %w", author, err)
		}
	}
	return nil
}

// ForgetReleases removes the given log entries from the lookup indexes that [Store.NoteReleases] added them to.
func (s *Store) ForgetReleases(entries ...*ledger.Entry) error {
	defer s.acquire()()
	if s.closed {
		return ErrClosed
	}
	batch := s.db.NewWriteBatch()
	defer batch.Cancel()
	for _, e := range entries {
		for _, key := range releaseKeys(e) {
			if err := batch.Delete(key); err != nil {
				return fmt.Errorf("forgetting a release: %w", err)
			}
		}
	}
	return batch.Flush()
}
