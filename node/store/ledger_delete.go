package store

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"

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
	return l.forget(ctx, author, faultPrefix)
}

// Evict is like [Ledgers.Forget], but keeps the evidence against author.
func (l Ledgers) Evict(ctx context.Context, author ledger.AuthorID) error {
	return l.forget(ctx, author)
}

// forget deletes author's log, and author's records under the extra prefixes.
func (l Ledgers) forget(ctx context.Context, author ledger.AuthorID, extra ...string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	l.s.commits.sizes.invalidate(author)
	err := l.s.forgetHead(author, extra...)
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
func (s *Store) forgetHead(author ledger.AuthorID, extra ...string) error {
	return s.delete(func(txn *badger.Txn) error {
		there, err := exists(txn, headPrefix+string(author))
		if err != nil {
			return err
		}
		swapping, err := exists(txn, swappingPrefix+string(author))
		if err != nil {
			return err
		}
		for _, prefix := range append([]string{
			headPrefix, usagePrefix, stagePrefix, targetPrefix, replacedPrefix, swappingPrefix, cosignedPrefix,
		}, extra...) {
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
	return s.commit(txn)
}

// finishForgetting deletes a log's remaining records, then its deletion marker.
func (s *Store) finishForgetting(author ledger.AuthorID) error {
	for _, prefix := range logPrefixes(author) {
		if err := s.deleteRange(prefix, ""); err != nil {
			return err
		}
	}
	return s.deleteKeys([][]byte{[]byte(applyPrefix + author), []byte(forgetPrefix + author)})
}

// deleteBatch is the number of records that one transaction deletes.
const deleteBatch = 1000

// deleteRange deletes the records under prefix, starting at prefix+from, and counts their size for the next compaction.
func (s *Store) deleteRange(prefix, from string) error {
	for {
		var keys [][]byte
		var size int64
		err := s.view(func(txn *badger.Txn) error {
			for rest, item := range each(txn, prefix, from, false) {
				from, size = rest, size+item.EstimatedSize()
				if keys = append(keys, []byte(prefix+rest)); len(keys) == deleteBatch {
					break
				}
			}
			return nil
		})
		if err != nil || len(keys) == 0 {
			return err
		}
		if err := s.deleteKeys(keys); err != nil {
			return err
		}
		s.deletedBytes.Add(size)
	}
}

// deleteKeys deletes records in batches. On a full disk it uses the reserved space.
func (s *Store) deleteKeys(keys [][]byte) error {
	for batch := range slices.Chunk(keys, deleteBatch) {
		err := s.updateWithReserve(func(txn *badger.Txn) (records, _ int64, _ error) {
			for _, key := range batch {
				if err := txn.Delete(key); err != nil {
					return 0, 0, err
				}
				records += int64(len(key)) + 64 // per-record overhead
			}
			return records, 0, nil
		})
		if err != nil {
			return err
		}
	}
	return nil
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
		err := s.finishForgetting(author)
		if errors.Is(err, syscall.ENOSPC) { // the store must open, so that the user can free space
			s.log.Warn("cannot finish removing a log; the next start does it", "author", author, "err", err)
			return nil
		}
		if err != nil {
			return fmt.Errorf("forgetting log of %s: %w", author, err)
		}
	}
	return nil
}

// ForgetReleases removes the given log entries from the lookup indexes that [Store.NoteReleases] and [Store.NoteAbout]
// added them to.
func (s *Store) ForgetReleases(entries ...*ledger.Entry) error {
	var keys [][]byte
	for _, e := range entries {
		keys = append(append(keys, releaseKeys(e)...), subjectKeys(e)...)
	}
	if err := s.deleteKeys(keys); err != nil {
		return fmt.Errorf("forgetting releases: %w", err)
	}
	return nil
}
