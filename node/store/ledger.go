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
	hashPrefix = "ledger/hash/" // + author + "/" + tlog storage index (8 bytes, big-endian) -> Merkle hash

	// itemPrefix begins the keys of the key-value state that is derived from an author's log. The state is updated in
	// the transaction that commits the log's head.
	itemPrefix = "ledger/item/" // + author + "/" + key of the state -> value
	// redoPrefix begins the keys of changes to an author's key-value state that are too large for one transaction.
	// They wait here until the log's new head is committed, and are later moved to itemPrefix.
	redoPrefix = "ledger/redo/" // + author + "/" + key of the state -> 1 and the value, or 0 for a deletion
	// applyPrefix marks a log whose state changes under redoPrefix are committed, but not yet moved to itemPrefix. The
	// mark is written together with the log's head.
	applyPrefix = "ledger/apply/" // + author -> empty
	// faultPrefix begins the keys that hold evidence that an author's log is invalid beyond some entry.
	faultPrefix = "ledger/fault/" // + author -> kind, newline, number of valid entries, newline, evidence

	// replacedPrefix permanently marks a log whose last entries were replaced with different ones. The node indexes
	// marked logs from scratch at startup, in case it stopped before updating the search index.
	replacedPrefix = "ledger/replaced/" // + author -> empty
	// swapPrefix begins the temporary keys for entries and Merkle hashes that are about to replace the end of a log.
	// They are used if the replacement is too large for one transaction.
	swapPrefix = "ledger/swap/" // + author + "/leaf/" or "/hash/" + number -> leaf or hash
	// swappingPrefix begins the key that holds a log's new head while replacement entries are moved into the log.
	// Until they are all in place, the log has no record under headPrefix.
	swappingPrefix = "ledger/swapping/" // + author -> new head, encoded as under headPrefix

	// stagePrefix begins the keys that describe a log's stored but uncommitted entries. The value is the log's entry
	// count including those entries, followed by their total size in bytes.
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
		if to == from+1 { // an iterator would seek in every level of the database
			if leaf, err := getBytes(txn, leafPrefix+string(author)+"/"+indexKey(from)); err == nil {
				leaves = [][]byte{leaf}
				return nil
			}
		}
		next := from
		for key, item := range each(txn, leafPrefix+string(author)+"/", indexKey(from), false) {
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

// Commit atomically and durably appends the encoded entries in leaves to author's log, starting at index first. It
// also stores their Merkle hashes, the changes to the log's key-value state, and the new head. Concurrent calls share
// a write; see [committer].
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
