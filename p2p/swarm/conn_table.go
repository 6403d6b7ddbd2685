package swarm

import (
	"slices"
	"sync"
)

// A connTable is the open connections by who is at the other end.
type connTable[K comparable, C any] struct {
	mu    sync.Mutex
	byKey map[K][]*C // oldest first
}

func (r *connTable[K, C]) add(end K, c *C) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byKey == nil {
		r.byKey = map[K][]*C{}
	}
	r.byKey[end] = append(r.byKey[end], c)
}

func (r *connTable[K, C]) remove(end K, c *C) {
	r.mu.Lock()
	defer r.mu.Unlock()
	left := slices.DeleteFunc(r.byKey[end], func(other *C) bool { return other == c })
	if len(left) == 0 {
		delete(r.byKey, end)
		return
	}
	r.byKey[end] = left
}

// all are the connections to an end.
func (r *connTable[K, C]) all(end K) []*C {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.byKey[end])
}

// newest is the newest connection to an end, nil if there is none.
func (r *connTable[K, C]) newest(end K) *C {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := r.byKey[end]
	if len(all) == 0 {
		return nil
	}
	return all[len(all)-1]
}

// filter are the connections to some ends.
func (r *connTable[K, C]) filter(which func(K) bool) []*C {
	r.mu.Lock()
	defer r.mu.Unlock()
	var out []*C
	for end, all := range r.byKey {
		if which(end) {
			out = append(out, all...)
		}
	}
	return out
}
