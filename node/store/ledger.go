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

// Key prefixes of the logs. Only records that a log's head covers are valid: leaves below its size, and hashes below
// tlog.StoredHashCount(size). Writing the head is the commit point. The next commit overwrites anything that a crash
// left beyond the head.
const (
	headPrefix = "ledger/head/" // + author -> entry count (8 bytes, big-endian), Merkle root (32 bytes), checkpoint
	leafPrefix = "ledger/leaf/" // + author + "/" + index (8 bytes, big-endian) -> the leaf, raw
	hashPrefix = "ledger/hash/" // + author + "/" + number (8 bytes, big-endian) -> 32 bytes

	// itemPrefix holds the key-value state derived from an author's log. It is updated in the transaction that commits
	// the log's head. Changes that do not fit are first written under redoPrefix. They take effect when the
	// applyPrefix marker is written with the head, and are later moved to itemPrefix.
	itemPrefix  = "ledger/item/"  // + author + "/" + key of the state -> value
	redoPrefix  = "ledger/redo/"  // + author + "/" + key of the state -> 1 and the value, or 0 for a deletion
	applyPrefix = "ledger/apply/" // + author -> empty
	faultPrefix = "ledger/fault/" // + author -> kind, newline, number of valid entries, newline, evidence

	// replacedPrefix permanently marks a log whose tail was replaced, so that derived data can be rebuilt. A
	// replacement too large for one transaction is first written under swapPrefix. While it is moved into place, the
	// log has no head, and the new head waits under swappingPrefix.
	replacedPrefix = "ledger/replaced/" // + author -> empty
	swapPrefix     = "ledger/swap/"     // + author + "/leaf/" or "/hash/" + number -> leaf or hash
	swappingPrefix = "ledger/swapping/" // + author -> new head, encoded as under headPrefix

	// stagePrefix records how far the staged (uncommitted) leaves and hashes extend beyond the head.
	stagePrefix  = "ledger/stage/"  // + author -> size, bytes (8 bytes each, big-endian)
	targetPrefix = "ledger/target/" // + author -> ledger.Proved whose checkpoint covers the uncommitted entries
)

// Ledgers is the ledger.Store of a Store.
type Ledgers struct{ s *Store }

var _ ledger.Store = Ledgers{}

// Ledgers returns the storage for all authors' logs.
func (s *Store) Ledgers() Ledgers { return Ledgers{s} }

// Head returns the size, Merkle root and signed checkpoint of author's log.
func (l Ledgers) Head(author ledger.AuthorID) (ledger.Head, error) {
	var h ledger.Head
	err := l.s.view(func(txn *badger.Txn) (err error) {
		h, err = head(txn, author)
		return err
	})
	return h, err
}

func head(txn *badger.Txn, author ledger.AuthorID) (ledger.Head, error) {
	b, err := getBytes(txn, headPrefix+string(author))
	if errors.Is(err, ErrNotFound) {
		return ledger.Head{}, fmt.Errorf("%w: %s", ledger.ErrUnknownAuthor, author)
	}
	if err != nil {
		return ledger.Head{}, fmt.Errorf("reading head of %s: %w", author, err)
	}
	return decodeHead(author, b)
}

func encodeHead(h ledger.Head) []byte {
	b := binary.BigEndian.AppendUint64(nil, h.Size)
	return append(append(b, h.Root[:]...), h.Checkpoint...)
}

func decodeHead(author ledger.AuthorID, b []byte) (ledger.Head, error) {
	const fixed = 8 + tlog.HashSize
	if len(b) <= fixed {
		return ledger.Head{}, fmt.Errorf("reading head of %s: %w: %d bytes", author, ErrCorrupt, len(b))
	}
	h := ledger.Head{Author: author, Size: binary.BigEndian.Uint64(b), Checkpoint: b[fixed:]}
	copy(h.Root[:], b[8:])
	return h, nil
}

// size returns the number of committed entries, or 0 for an unknown author.
func size(txn *badger.Txn, author ledger.AuthorID) (uint64, error) {
	h, err := head(txn, author)
	if errors.Is(err, ledger.ErrUnknownAuthor) {
		return 0, nil
	}
	return h.Size, err
}

// Leaves returns the raw committed entries of author's log with indexes in [from, to).
func (l Ledgers) Leaves(author ledger.AuthorID, from, to uint64) ([][]byte, error) {
	return l.leaves(author, from, to, size)
}

// extent is a function that returns the number of entries in an author's log. The function size counts only committed
// entries; stagedSize counts uncommitted ones too.
type extent func(*badger.Txn, ledger.AuthorID) (uint64, error)

func (l Ledgers) leaves(author ledger.AuthorID, from, to uint64, extent extent) ([][]byte, error) {
	var leaves [][]byte
	err := l.s.view(func(txn *badger.Txn) error {
		n, err := extent(txn, author)
		if err != nil {
			return err
		}
		if from > to || to > n || n == 0 {
			return fmt.Errorf("%w: entries %d to %d of %s", ledger.ErrNotFound, from, to, author)
		}
		next := from
		for key, item := range each(txn, leafPrefix+string(author)+"/", indexKey(from), true) {
			if next == to {
				break
			}
			if key != indexKey(next) {
				break
			}
			leaf, err := item.ValueCopy(nil)
			if err != nil {
				return err
			}
			leaves = append(leaves, leaf)
			next++
		}
		if next != to {
			return fmt.Errorf("reading entry %d of %s: %w: it is missing", next, author, ErrCorrupt)
		}
		return nil
	})
	return leaves, err
}

// Hashes returns the Merkle tree hashes of author's log at the given tlog storage indexes.
func (l Ledgers) Hashes(author ledger.AuthorID, indexes []int64) ([]tlog.Hash, error) {
	return l.hashes(author, indexes, size)
}

func (l Ledgers) hashes(author ledger.AuthorID, indexes []int64, extent extent) ([]tlog.Hash, error) {
	hashes := make([]tlog.Hash, len(indexes))
	err := l.s.view(func(txn *badger.Txn) error {
		n, err := extent(txn, author)
		if err != nil {
			return err
		}
		for i, index := range indexes {
			if index < 0 || index >= tlog.StoredHashCount(int64(n)) {
				return fmt.Errorf("%w: hash %d of %s", ledger.ErrNotFound, index, author)
			}
			b, err := getBytes(txn, hashPrefix+string(author)+"/"+indexKey(uint64(index)))
			if err != nil || len(b) != tlog.HashSize {
				return fmt.Errorf("reading hash %d of %s: %w", index, author, errors.Join(ErrCorrupt, err))
			}
			copy(hashes[i][:], b)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return hashes, nil
}

// Heads returns the size, Merkle root and checkpoint of up to limit logs, whose author IDs sort after the given one.
func (l Ledgers) Heads(after ledger.AuthorID, limit int) ([]ledger.Head, error) {
	var heads []ledger.Head
	err := l.s.view(func(txn *badger.Txn) error {
		for author, item := range each(txn, headPrefix, string(after), true) {
			if len(heads) >= limit {
				break
			}
			if author == string(after) {
				continue
			}
			b, err := item.ValueCopy(nil)
			if err != nil {
				return err
			}
			h, err := decodeHead(ledger.AuthorID(author), b)
			if err != nil {
				return err
			}
			heads = append(heads, h)
		}
		return nil
	})
	return heads, err
}

// Commit atomically and durably appends entries to an author's log. Concurrent calls share a write; see [committer].
func (l Ledgers) Commit(
	ctx context.Context, author ledger.AuthorID, first uint64, leaves [][]byte, hashes []tlog.Hash,
	changes []ledger.Item, head ledger.Head,
) error {
	err := l.s.commits.commit(ctx, &commit{
		author: author, first: first, leaves: leaves, hashes: hashes, changes: changes, head: head,
	})
	if err != nil {
		return fmt.Errorf("committing to log of %s: %w", author, err)
	}
	return nil
}

// indexKey encodes n as a key suffix that sorts numerically.
func indexKey(n uint64) string { return string(binary.BigEndian.AppendUint64(nil, n)) }
