// Package salvaged keeps the surviving parts of authors' logs that a repair has taken out of the ledger.
//
// The ledger stores only whole logs. Once a peer or a backup has supplied the lost entries, the later ones follow from
// here, and the ledger verifies them like a stranger's. Until then the log is incomplete: it is shorter than the node
// knows it to be, and may lack a revocation.
//
// The bucket store.Storage has these records:
//
//	salvaged/log/AUTHOR              a Log
//	salvaged/head/AUTHOR/NUMBER      a signed checkpoint of that size
//	salvaged/leaf/AUTHOR/NUMBER      an entry
//
// A number has 8 bytes, big-endian.
package salvaged

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
)

const logPrefix, headPrefix, leafPrefix = "salvaged/log/", "salvaged/head/", "salvaged/leaf/"

// HeadKey returns the key of author's checkpoint for a size.
func HeadKey(author ledger.AuthorID, size uint64) string { return headPrefix + suffix(author, size) }

// LeafKey returns the key of author's entry at index.
func LeafKey(author ledger.AuthorID, index uint64) string { return leafPrefix + suffix(author, index) }

func suffix(author ledger.AuthorID, n uint64) string { return string(author) + "/" + encode(n) }

func encode(n uint64) string { return string(binary.BigEndian.AppendUint64(nil, n)) }

// A Log says what an author's log must have again before its releases count.
type Log struct {
	Size        uint64 `json:"size"`
	NeedsLookUp bool   `json:"needs_lookup,omitempty"` // revocations from the DHT may be lost
}

// Logs reads and writes the records.
type Logs struct{ bucket kv.Bucket }

// In returns the Logs in bucket.
func In(bucket kv.Bucket) Logs { return Logs{bucket} }

// All returns the incomplete logs.
func (l Logs) All() (map[ledger.AuthorID]Log, error) {
	all := map[ledger.AuthorID]Log{}
	return all, l.bucket.View(func(tx kv.Txn) error {
		for author, b := range tx.Each(logPrefix, "") {
			var log Log
			if err := json.Unmarshal(b, &log); err != nil {
				return fmt.Errorf("reading what is missing in the log of %s: %w", author, err)
			}
			all[ledger.AuthorID(author)] = log
		}
		return tx.Err()
	})
}

// Put records that author's log is incomplete.
func (l Logs) Put(author ledger.AuthorID, log Log) error {
	b, _ := json.Marshal(log) // these types cannot fail
	return kv.MakeRoom(l.bucket, func(tx kv.Txn) error { return tx.Set(logPrefix+string(author), b) })
}

// Sizes returns for each author the size of the largest checkpoint, and the size that includes the last entry.
func (l Logs) Sizes() (signed, stored map[ledger.AuthorID]uint64, err error) {
	signed, stored = map[ledger.AuthorID]uint64{}, map[ledger.AuthorID]uint64{}
	return signed, stored, l.bucket.View(func(tx kv.Txn) error {
		for key := range kv.Keys(tx, headPrefix, "") {
			author, size := ParseSuffix(key)
			signed[author] = size
		}
		for key := range kv.Keys(tx, leafPrefix, "") {
			author, index := ParseSuffix(key)
			stored[author] = index + 1
		}
		return tx.Err()
	})
}

// ParseSuffix splits the end of a key, "AUTHOR/NUMBER". n is 0 if there is no number.
func ParseSuffix(suffix string) (_ ledger.AuthorID, n uint64) {
	author, number, _ := strings.Cut(suffix, "/")
	if len(number) == 8 {
		n = binary.BigEndian.Uint64([]byte(number))
	}
	return ledger.AuthorID(author), n
}

// Leaves returns author's entries from first on, up to the next lost one.
func (l Logs) Leaves(author ledger.AuthorID, first uint64) (leaves [][]byte, err error) {
	err = l.bucket.View(func(tx kv.Txn) error {
		for index, leaf := range tx.Each(leafPrefix+string(author)+"/", encode(first)) {
			if index != encode(first+uint64(len(leaves))) {
				break
			}
			leaves = append(leaves, leaf)
		}
		return tx.Err()
	})
	return leaves, err
}

// Signed is like Leaves, but ends at the last checkpoint that it reaches. Without one, it returns no entries.
func (l Logs) Signed(author ledger.AuthorID, first uint64) (leaves [][]byte, checkpoint []byte, err error) {
	all, err := l.Leaves(author, first)
	if err != nil {
		return nil, nil, err
	}
	err = l.bucket.View(func(tx kv.Txn) error {
		for key, signed := range tx.Each(headPrefix+string(author), "/"+encode(first+1)) {
			if _, size := ParseSuffix(key); size-first <= uint64(len(all)) {
				leaves, checkpoint = all[:size-first], signed
			}
		}
		return tx.Err()
	})
	return leaves, checkpoint, err
}

// Delete deletes all records about author. The Log goes last, so that a crash leaves no others without it.
func (l Logs) Delete(author ledger.AuthorID) error {
	deletions := map[string][]byte{}
	err := l.bucket.View(func(tx kv.Txn) error {
		for _, prefix := range []string{headPrefix, leafPrefix, logPrefix} {
			for rest := range kv.Keys(tx, prefix+string(author), "") {
				deletions[prefix+string(author)+rest] = nil
			}
		}
		return tx.Err()
	})
	if err != nil {
		return err
	}
	return kv.WriteBatches(l.bucket, deletions)
}
