// Package memo remembers results until the data behind them changes.
//
// Writers do not need to know what is remembered. A store counts its changes with a [Counter], and readers keep each
// result under the [Version] that they took before they computed it.
package memo

import (
	"sync"
	"sync/atomic"
	"time"
)

const (
	// maxAge is how long a result is kept. That frees its memory, and limits the effect of a change that no version
	// covers, such as a file that another program truncates.
	maxAge = 10 * time.Minute
	// maxEntries limits a Table.
	maxEntries = 20_000
)

// A Value remembers the result for one key. The zero value is ready, and safe for concurrent use.
type Value[K comparable, V any] struct {
	last atomic.Pointer[slot[K, V]]
}

// A slot is separate from its Value, so that the timer does not keep the Value's owner in memory.
type slot[K comparable, V any] struct {
	result atomic.Pointer[result[K, V]] // nil after maxAge
	expiry *time.Timer
}

type result[K comparable, V any] struct {
	key   K
	value V
}

// Get returns the result for key, and calls compute unless it is remembered. Callers share the result, and must not
// change it. Errors are not remembered.
func (m *Value[K, V]) Get(key K, compute func() (V, error)) (V, error) {
	if s := m.last.Load(); s != nil {
		if r := s.result.Load(); r != nil && r.key == key {
			return r.value, nil
		}
	}
	value, err := compute()
	if err != nil {
		return value, err
	}
	s := &slot[K, V]{}
	s.result.Store(&result[K, V]{key, value})
	s.expiry = time.AfterFunc(maxAge, func() { s.result.Store(nil) })
	if old := m.last.Swap(s); old != nil {
		old.expiry.Stop()
		old.result.Store(nil) // the runtime may keep a stopped timer for a while
	}
	return value, nil
}

// A Map remembers results by key, for one version of the data. The zero value is ready, and safe for concurrent use.
type Map[K comparable, V any] struct {
	table Value[uint64, *Table[K, V]]
}

// At returns the results for version v. It returns nil if v is recent.
func (m *Map[K, V]) At(v Version) *Table[K, V] {
	if v.IsRecent {
		return nil
	}
	t, _ := m.table.Get(v.Number, func() (*Table[K, V], error) { return &Table[K, V]{values: map[K]V{}}, nil })
	return t
}

// A Table holds the results of a [Map] for one version. A nil Table remembers nothing.
type Table[K comparable, V any] struct {
	mu     sync.Mutex
	values map[K]V
}

// Get returns the result for key, if it is remembered. Callers share it, and must not change it.
func (t *Table[K, V]) Get(key K) (value V, ok bool) {
	if t == nil {
		return value, false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	value, ok = t.values[key]
	return value, ok
}

// Set remembers the result for key, unless the table is full.
func (t *Table[K, V]) Set(key K, value V) {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.values) < maxEntries {
		t.values[key] = value
	}
}
