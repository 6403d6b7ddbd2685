package store

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/dgraph-io/badger/v4"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
)

// Staged entries are log entries that are stored but not yet committed. They have their final keys, so committing them
// rewrites nothing. A commit of different entries overwrites some of them. The rest are ignored, like any records
// beyond the committed size of the log.

func encodeStage(st ledger.Stage) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, st.Size), uint64(st.Bytes))
}

// readStage returns the record that describes the staged (stored but uncommitted) entries of author's log, or
// ErrNotFound if there are none.
func readStage(txn *badger.Txn, author ledger.AuthorID) (ledger.Stage, error) {
	b, err := getBytes(txn, stagePrefix+string(author))
	if err != nil {
		return ledger.Stage{}, err
	}
	if len(b) != 16 {
		return ledger.Stage{}, fmt.Errorf("reading the staged entries of %s: %w: %d bytes", author, ErrCorrupt, len(b))
	}
	return ledger.Stage{Size: binary.BigEndian.Uint64(b), Bytes: int64(binary.BigEndian.Uint64(b[8:]))}, nil
}

// stagedSize returns the number of entries in author's log, including those that are stored but not yet committed.
func stagedSize(txn *badger.Txn, author ledger.AuthorID) (uint64, error) {
	st, err := readStage(txn, author)
	if errors.Is(err, ErrNotFound) {
		return size(txn, author)
	}
	return st.Size, err
}

// beginExclusive starts a database write to author's log that is not batched with other commits. The caller must be
// the log's only writer. It writes through g, and must call end afterwards.
func (l Ledgers) beginExclusive(ctx context.Context, author ledger.AuthorID) (g *groupWrite, end func(), err error) {
	if err := ctx.Err(); err != nil {
		return nil, nil, err
	}
	var reserve *diskReserve
	if err := l.s.disk.checkSpace(); err != nil {
		if reserve = &l.s.disk; !reserve.admits(author) {
			return nil, nil, err
		}
	}
	release := l.s.acquire()
	if l.s.closed {
		release()
		return nil, nil, ErrClosed
	}
	l.s.commits.sizes.invalidate(author)
	g = newGroupWrite(l.s)
	g.reserve = reserve
	return g, func() { g.txn.Discard(); release() }, nil
}

// Stage stores entries of author's log, starting at index first, and their Merkle hashes, without committing them. A
// crash during the call leaves the entries of earlier calls intact. st describes all of the log's uncommitted entries,
// including these.
func (l Ledgers) Stage(ctx context.Context, author ledger.AuthorID, first uint64, leaves [][]byte, hashes []tlog.Hash, st ledger.Stage) error {
	g, end, err := l.beginExclusive(ctx, author)
	if err != nil {
		return err
	}
	defer end()
	if err := g.stage(author, first, leaves, hashes, st); err != nil {
		return fmt.Errorf("staging entries of %s: %w", author, err)
	}
	return nil
}

func (g *groupWrite) stage(author ledger.AuthorID, first uint64, leaves [][]byte, hashes []tlog.Hash, st ledger.Stage) error {
	have, err := size(g.txn, author)
	if err != nil {
		return err
	}
	staged, err := readStage(g.txn, author)
	if err != nil && !errors.Is(err, ErrNotFound) {
		return err
	}
	if first != have && (first != staged.Size || staged.Size == 0) {
		return conflict(have, first)
	}
	if first == have && staged.Size > 0 { // invalidate staged entries before overwriting them
		if err := g.unstage(author); err != nil {
			return err
		}
		if err := g.flush(); err != nil {
			return err
		}
	}
	if err := g.records(&commit{author: author, first: first, leaves: leaves, hashes: hashes}); err != nil {
		return err
	}
	if g.used+len(st.Target) > txnFlushBytes {
		if err := g.flush(); err != nil {
			return err
		}
	}
	if st.Target != nil {
		if err := g.set(targetPrefix+string(author), st.Target); err != nil {
			return err
		}
	}
	if err := g.set(stagePrefix+string(author), encodeStage(st)); err != nil {
		return err
	}
	return g.commit()
}

func (g *groupWrite) unstage(author ledger.AuthorID) error {
	return errors.Join(g.delete(stagePrefix+string(author)), g.delete(targetPrefix+string(author)))
}

// Staged describes the entries of author's log that are stored but not yet committed.
func (l Ledgers) Staged(author ledger.AuthorID) (ledger.Stage, error) {
	var st ledger.Stage
	err := l.s.view(func(txn *badger.Txn) (err error) {
		if st, err = readStage(txn, author); err != nil {
			return err
		}
		st.Target, err = getBytes(txn, targetPrefix+string(author))
		if errors.Is(err, ErrNotFound) {
			return nil
		}
		return err
	})
	if errors.Is(err, ErrNotFound) {
		return st, fmt.Errorf("%w: nothing of %s is staged", ledger.ErrNotFound, author)
	}
	return st, err
}

// StagedLeaves returns the raw entries of author's log in [from, to), including those that are stored but not yet
// committed.
func (l Ledgers) StagedLeaves(author ledger.AuthorID, from, to uint64) ([][]byte, error) {
	return l.leaves(author, from, to, stagedSize)
}

// StagedHashes returns the Merkle hashes of author's log at the given tlog storage indexes, including those of entries
// that are not yet committed.
func (l Ledgers) StagedHashes(author ledger.AuthorID, indexes []int64) ([]tlog.Hash, error) {
	return l.hashes(author, indexes, stagedSize)
}

// Unstage discards the entries of author's log that are stored but not yet committed.
func (l Ledgers) Unstage(ctx context.Context, author ledger.AuthorID) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := l.s.deleteStaged(author); err != nil {
		return fmt.Errorf("dropping the staged entries of %s: %w", author, err)
	}
	return nil
}

// deleteStaged deletes the description of the staged entries first, so a crash leaves only ignored records.
func (s *Store) deleteStaged(author ledger.AuthorID) error {
	var committed uint64
	var swapping bool // the log has no head now, so its size is unknown
	err := s.delete(func(txn *badger.Txn) (err error) {
		if swapping, err = exists(txn, swappingPrefix+string(author)); err != nil {
			return err
		}
		if committed, err = size(txn, author); err != nil {
			return err
		}
		return errors.Join(txn.Delete([]byte(stagePrefix+author)), txn.Delete([]byte(targetPrefix+author)))
	})
	if err != nil || swapping {
		return err
	}
	if err := s.deleteRange(leafPrefix+string(author)+"/", indexKey(committed)); err != nil {
		return err
	}
	return s.deleteRange(hashPrefix+string(author)+"/", indexKey(uint64(tlog.StoredHashCount(int64(committed)))))
}

// StagedLog is the uncommitted part of a log.
type StagedLog struct {
	Author         ledger.AuthorID
	Entries, Bytes int64
}

// StagedLogs returns all logs that have uncommitted entries.
func (s *Store) StagedLogs() ([]StagedLog, error) {
	var logs []StagedLog
	err := s.view(func(txn *badger.Txn) error {
		for id := range each(txn, stagePrefix, "", false) {
			author := ledger.AuthorID(id)
			st, err := readStage(txn, author)
			if err != nil {
				return err
			}
			committed, err := size(txn, author)
			if err != nil {
				return err
			}
			logs = append(logs, StagedLog{Author: author, Entries: int64(st.Size - committed), Bytes: st.Bytes})
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("listing staged logs: %w", err)
	}
	return logs, nil
}
