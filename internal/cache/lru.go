// Package cache provides a bounded in-memory cache.
//
// Use it for values that can be computed or requested again. Anyone who chooses keys can evict any entry, so it does
// not suit state that must outlast a flood of new keys, such as a ban. Entries do not expire: a value that can go
// stale must carry its own time.
package cache

import (
	"iter"

	lru "github.com/hashicorp/golang-lru/v2"
)

// An LRU is a map of bounded size that evicts its least recently used entry to make room for a new one.
// It is safe for concurrent use, starts no goroutine and allocates memory as it fills.
type LRU[K comparable, V any] struct {
	entries untypedLRU
}

// untypedLRU hides the library's generic types. Go compiles the methods of a generic type again in every package that
// can reach it through struct fields. For the library's, that would double the time to compile this module.
type untypedLRU interface {
	Get(key any) (value any, ok bool)
	Peek(key any) (value any, ok bool)
	Add(key, value any) (evicted bool)
	Remove(key any) (present bool)
	Purge()
	Len() int
	Keys() []any
}

// New returns an empty LRU that holds at most size entries. It panics if size is not positive.
func New[K comparable, V any](size int) *LRU[K, V] { return &LRU[K, V]{newUntypedLRU(size)} }

func newUntypedLRU(size int) untypedLRU {
	entries, err := lru.New[any, any](size)
	if err != nil {
		panic("cache: " + err.Error())
	}
	return entries
}

// Get returns the value for key and marks it as recently used. If there is none, it returns the zero value and false.
func (c *LRU[K, V]) Get(key K) (value V, ok bool) {
	stored, ok := c.entries.Get(key)
	value, _ = stored.(V)
	return value, ok
}

// Peek is like Get, but does not mark the entry as used. Concurrent calls do not block each other.
func (c *LRU[K, V]) Peek(key K) (value V, ok bool) {
	stored, ok := c.entries.Peek(key)
	value, _ = stored.(V)
	return value, ok
}

// Set stores the value for key and marks it as recently used.
func (c *LRU[K, V]) Set(key K, value V) { c.entries.Add(key, value) }

// Delete removes the entry for key, if there is one.
func (c *LRU[K, V]) Delete(key K) { c.entries.Remove(key) }

// Clear removes all entries.
func (c *LRU[K, V]) Clear() { c.entries.Purge() }

// Len returns the number of entries.
func (c *LRU[K, V]) Len() int { return c.entries.Len() }

// All returns an iterator over the entries, least recently used first. It does not mark them as used.
// The cache may be modified during the iteration; entries that are added or removed meanwhile are skipped.
func (c *LRU[K, V]) All() iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		for _, stored := range c.entries.Keys() {
			key, _ := stored.(K)
			if value, ok := c.Peek(key); ok && !yield(key, value) {
				return
			}
		}
	}
}
