package authorlog

import (
	"errors"
	"fmt"
	"sync"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/store"
)

// maxCachedLogs limits the logs whose entries one [EntryCache] holds.
const maxCachedLogs = 10_000

// An EntryCache caches a value computed from each requested log entry, so that a log need not be read again when it
// grows. It drops a log's values when a revocation or similar event may have changed which entries are valid. It is
// safe for concurrent use.
type EntryCache[T any] struct {
	ledger  *ledger.Ledger
	valueOf func(e *ledger.Entry, isValid bool) T

	mu   sync.Mutex // held while the values of a log are updated
	logs *lru.LRU[ledger.AuthorID, cachedLog[T]]
}

// A cachedLog holds the values that an [EntryCache] computed from one log's entries, and the log's head at that time.
type cachedLog[T any] struct {
	head   ledger.Head
	values map[uint64]T
}

// NewEntryCache returns a cache of the results of valueOf, which must depend only on its arguments. isValid is false
// for an entry that was revoked or voided.
func NewEntryCache[T any](l *ledger.Ledger, valueOf func(e *ledger.Entry, isValid bool) T) *EntryCache[T] {
	return &EntryCache[T]{ledger: l, valueOf: valueOf, logs: lru.New[ledger.AuthorID, cachedLog[T]](maxCachedLogs)}
}

// Values returns the values of the entries at indexes in author's log, and evicts the log's other values. It leaves
// out entries that no longer exist, because the log was deleted or replaced by a shorter one.
func (c *EntryCache[T]) Values(author ledger.AuthorID, indexes []uint64) ([]T, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	head, err := c.ledger.Head(author)
	if errors.Is(err, ledger.ErrUnknownAuthor) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	old, ok := c.logs.Get(author)
	if ok && !c.isCurrent(old, head) {
		old.values = nil
	}
	all, values := make([]T, 0, len(indexes)), make(map[uint64]T, len(indexes))
	for _, index := range indexes {
		if index >= head.Size {
			continue
		}
		value, ok := old.values[index]
		if !ok {
			e, whyVoid, err := ReadEntry(c.ledger, store.EntryAt{Author: author, Index: index})
			if err != nil {
				return nil, fmt.Errorf("reading entry %d of %s: %w", index, author, err)
			}
			value = c.valueOf(e, whyVoid == "")
		}
		all, values[index] = append(all, value), value
	}
	c.logs.Set(author, cachedLog[T]{head, values})
	return all, nil
}

// isCurrent reports whether the cached values in old are still correct now that their log ends at head. It also
// returns false if the log has more new entries than old has values, because recomputing them is then cheaper.
func (c *EntryCache[T]) isCurrent(old cachedLog[T], head ledger.Head) bool {
	if _, err := c.ledger.Fault(head.Author); !errors.Is(err, ledger.ErrNotFound) {
		return false // a log can be frozen without a change of its head
	}
	if old.head.Root == head.Root {
		return true
	}
	if head.Size <= old.head.Size || head.Size-old.head.Size > uint64(len(old.values)) {
		return false
	}
	if root, err := c.ledger.RootAt(head.Author, old.head.Size); err != nil || root != old.head.Root {
		return false // the history was replaced
	}
	for index := old.head.Size; index < head.Size; index++ {
		e, _, err := ReadEntry(c.ledger, store.EntryAt{Author: head.Author, Index: index})
		if err != nil || mayChangeValidity(e.Statement) {
			return false
		}
	}
	return true
}

// mayChangeValidity reports whether s can make earlier entries of its log valid or invalid.
func mayChangeValidity(s ledger.Statement) bool {
	switch s.(type) {
	case *ledger.Release, *ledger.Attest, *ledger.Endorse, *ledger.Vouch:
		return false
	}
	return true
}
