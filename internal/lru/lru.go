// Package lru provides a bounded in-memory cache.
//
// Use it for values that can be computed or requested again. Anyone who chooses keys can evict any entry, so it does
// not suit state that must outlast a flood of new keys, such as a ban. Entries do not expire: a value that can go
// stale must carry its own time.
package lru

import (
	"iter"

	lru "github.com/hashicorp/golang-lru/v2"
)

// An LRU is a map of bounded size that evicts its least recently used entry to make room for a new one.
// It is safe for concurrent use, starts no goroutine and allocates memory as it fills.
//
// Its operations are fields, because Go compiles the methods of each instance of a generic type again in every package
// that can reach it. With methods, and with a typed cache of the library, this module took twice as long to compile.
type LRU[K comparable, V any] struct {
	// Get returns the value for key and marks it as recently used. If there is none, it returns the zero value and false.
	Get func(key K) (value V, ok bool)
	// Peek is like Get, but does not mark the entry as used. Concurrent calls do not block each other.
	Peek func(key K) (value V, ok bool)
	// Set stores the value for key and marks it as recently used.
	Set func(key K, value V)
	// Delete removes the entry for key, if there is one.
	Delete func(key K)
	// Clear removes all entries.
	Clear func()
	// Len returns the number of entries.
	Len func() int
	// All returns an iterator over the entries, least recently used first. It does not mark them as used.
	// The cache may be modified during the iteration; entries that are added or removed meanwhile are skipped.
	All func() iter.Seq2[K, V]
}

// New returns an empty LRU that holds at most size entries. It panics if size is not positive.
func New[K comparable, V any](size int) *LRU[K, V] {
	entries := newUntypedLRU(size)
	typed := func(stored any, ok bool) (V, bool) {
		value, _ := stored.(V)
		return value, ok
	}
	all := func(yield func(K, V) bool) {
		for _, stored := range entries.Keys() {
			key, _ := stored.(K)
			if value, ok := typed(entries.Peek(stored)); ok && !yield(key, value) {
				return
			}
		}
	}
	return &LRU[K, V]{
		Get:    func(key K) (V, bool) { return typed(entries.Get(key)) },
		Peek:   func(key K) (V, bool) { return typed(entries.Peek(key)) },
		Set:    func(key K, value V) { entries.Add(key, value) },
		Delete: func(key K) { entries.Remove(key) },
		Clear:  entries.Purge,
		Len:    entries.Len,
		All:    func() iter.Seq2[K, V] { return all },
	}
}

// untypedLRU hides the library's generic types from the callers of New.
type untypedLRU interface {
	Get(key any) (value any, ok bool)
	Peek(key any) (value any, ok bool)
	Add(key, value any) (evicted bool)
	Remove(key any) (present bool)
	Purge()
	Len() int
	Keys() []any
}

func newUntypedLRU(size int) untypedLRU {
	entries, err := lru.New[any, any](size)
	if err != nil {
		panic("cache: " + err.Error())
	}
	return entries
}
