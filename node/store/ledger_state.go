package store

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"

	"github.com/dgraph-io/badger/v4"

	"github.com/dockchains/dockchain/ledger"
)

// State returns the value of key in the key-value state that is derived from author's log.
func (l Ledgers) State(author ledger.AuthorID, key string) ([]byte, error) {
	var value []byte
	err := l.s.view(func(txn *badger.Txn) error {
		pending, err := exists(txn, applyPrefix+string(author))
		if err != nil {
			return err
		}
		if pending {
			change, err := getBytes(txn, redoPrefix+string(author)+"/"+key)
			if err == nil {
				value, err = decodeChange(change)
				if err == nil && value == nil {
					err = ErrNotFound
				}
			}
			if !errors.Is(err, ErrNotFound) || change != nil {
				return err
			}
		}
		value, err = getBytes(txn, itemPrefix+string(author)+"/"+key)
		return err
	})
	if errors.Is(err, ErrNotFound) {
		return nil, fmt.Errorf("%w: state of %s", ledger.ErrNotFound, author)
	}
	if err != nil {
		return nil, fmt.Errorf("reading state of %s: %w", author, err)
	}
	return value, nil
}

// States returns all items of the key-value state that is derived from author's log.
func (l Ledgers) States(author ledger.AuthorID) ([]ledger.Item, error) {
	return l.StatesAfter(author, "", "", math.MaxInt)
}

// StatesAfter returns up to limit items of the key-value state that is derived from author's log. It selects the keys
// that begin with prefix and sort after prefix+after, and returns them without the prefix.
func (l Ledgers) StatesAfter(author ledger.AuthorID, prefix, after string, limit int) ([]ledger.Item, error) {
	from := after
	if after != "" {
		from += "\x00" // the smallest greater key
	}
	items := map[string][]byte{}
	err := l.s.view(func(txn *badger.Txn) error {
		changes, err := pendingChanges(txn, author, prefix, from, limit)
		if err != nil {
			return err
		}
		for key, item := range each(txn, itemPrefix+string(author)+"/"+prefix, from, false) {
			if len(items) == limit {
				break
			}
			if _, isChanged := changes[key]; isChanged {
				continue
			}
			if items[key], err = item.ValueCopy(nil); err != nil {
				return err
			}
		}
		maps.DeleteFunc(changes, func(_ string, value []byte) bool { return value == nil })
		maps.Copy(items, changes)
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("reading state of %s: %w", author, err)
	}
	var out []ledger.Item
	for _, key := range slices.Sorted(maps.Keys(items)) {
		if len(out) == limit {
			break
		}
		out = append(out, ledger.Item{Key: key, Value: items[key]})
	}
	return out, nil
}

// pendingChanges returns the committed changes that redo has not applied yet, for the keys with prefix that start at
// prefix+from. A deletion has the value nil, and does not count towards limit.
func pendingChanges(txn *badger.Txn, author ledger.AuthorID, prefix, from string, limit int) (map[string][]byte, error) {
	pending, err := exists(txn, applyPrefix+string(author))
	if err != nil || !pending {
		return nil, err
	}
	changes := map[string][]byte{}
	for key, item := range each(txn, redoPrefix+string(author)+"/"+prefix, from, false) {
		if limit == 0 {
			break
		}
		change, err := item.ValueCopy(nil)
		if err != nil {
			return nil, err
		}
		if changes[key], err = decodeChange(change); err != nil {
			return nil, err
		}
		if changes[key] != nil {
			limit--
		}
	}
	return changes, nil
}

func encodeChange(value []byte) []byte {
	if value == nil {
		return []byte{0}
	}
	return append([]byte{1}, value...)
}

// decodeChange decodes a pending change to an author's key-value state. It returns the new value, or nil for a
// deletion.
func decodeChange(b []byte) ([]byte, error) {
	switch {
	case len(b) == 1 && b[0] == 0:
		return nil, nil
	case len(b) > 0 && b[0] == 1:
		return b[1:], nil
	default:
		return nil, fmt.Errorf("%w: change of a state", ErrCorrupt)
	}
}

// Limits, in records and bytes, on the changes to an author's state that are written in the transaction that commits
// the log. Larger sets are first written to temporary keys; see [groupWrite.spill].
const (
	maxDirect      = 2048
	maxDirectBytes = 256 << 10
)

func changesSize(changes map[string][]byte) int {
	n := 0
	for key, value := range changes {
		n += len(key) + len(value)
	}
	return n
}

// spill writes changes to an author's key-value state to temporary keys under redoPrefix. It is for changes that do
// not fit into the transaction that commits the log's new head. They take effect when that transaction commits.
func (g *groupWrite) spill(author ledger.AuthorID, changes map[string][]byte) error {
	prefix := redoPrefix + string(author) + "/"
	if err := g.clear(prefix); err != nil { // leftovers of a crash
		return err
	}
	for key, value := range changes {
		if err := g.set(prefix+key, encodeChange(value)); err != nil {
			return err
		}
	}
	return nil
}

// redo applies the changes to author's key-value state that were committed under temporary keys, because they did not
// fit into one transaction. It is safe to repeat after a crash.
func (g *groupWrite) redo(author ledger.AuthorID) error {
	pending, err := exists(g.txn, applyPrefix+string(author))
	if err != nil || !pending {
		return err
	}
	prefix := redoPrefix + string(author) + "/"
	keys, err := g.keys(prefix)
	if err != nil {
		return err
	}
	for _, key := range keys {
		b, err := getBytes(g.txn, prefix+key)
		if err != nil {
			return err
		}
		value, err := decodeChange(b)
		if err != nil {
			return err
		}
		if err := g.change(author, key, value); err != nil {
			return err
		}
	}
	// The changes must be durable before the marker is deleted.
	if err := g.flush(); err != nil {
		return err
	}
	if err := g.delete(applyPrefix + string(author)); err != nil {
		return err
	}
	if err := g.flush(); err != nil {
		return err
	}
	return g.clear(prefix)
}

func (g *groupWrite) change(author ledger.AuthorID, key string, value []byte) error {
	key = itemPrefix + string(author) + "/" + key
	if value == nil {
		return g.delete(key)
	}
	return g.set(key, value)
}

// keys returns the keys under prefix, with the prefix removed.
func (g *groupWrite) keys(prefix string) ([]string, error) {
	if err := g.flush(); err != nil { // so that an iterator sees everything, and is the only one
		return nil, err
	}
	var out []string
	for key := range each(g.txn, prefix, "", false) {
		out = append(out, key)
	}
	return out, nil
}

func (g *groupWrite) clear(prefix string) error {
	keys, err := g.keys(prefix)
	if err != nil {
		return err
	}
	for _, key := range keys {
		if err := g.delete(prefix + key); err != nil {
			return err
		}
	}
	return nil
}

// SetFault stores f, the evidence that author's log is invalid beyond some entry.
func (l Ledgers) SetFault(ctx context.Context, author ledger.AuthorID, f ledger.Fault) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	l.s.writeMu.Lock()
	defer l.s.writeMu.Unlock()
	key := faultPrefix + string(author)
	err := l.s.updateDisposable(func(txn *badger.Txn) error {
		return txn.Set([]byte(key), append(fmt.Appendf(nil, "%s\n%d\n", f.Kind, f.Common), f.Evidence...))
	})
	if err != nil {
		return fmt.Errorf("storing a fault of %s: %w", author, err)
	}
	return nil
}

// Fault returns the stored evidence that author's log is invalid beyond some entry.
func (l Ledgers) Fault(author ledger.AuthorID) (ledger.Fault, error) {
	var f ledger.Fault
	err := l.s.view(func(txn *badger.Txn) error {
		b, err := getBytes(txn, faultPrefix+string(author))
		if err != nil {
			return err
		}
		kind, rest, _ := bytes.Cut(b, []byte("\n"))
		common, evidence, ok := bytes.Cut(rest, []byte("\n"))
		n, err := strconv.ParseUint(string(common), 10, 64)
		if !ok || err != nil {
			return ErrCorrupt
		}
		f = ledger.Fault{Kind: string(kind), Common: n, Evidence: evidence}
		return nil
	})
	if errors.Is(err, ErrNotFound) {
		return f, fmt.Errorf("%w: fault of %s", ledger.ErrNotFound, author)
	}
	if err != nil {
		return f, fmt.Errorf("reading fault of %s: %w", author, err)
	}
	return f, nil
}
