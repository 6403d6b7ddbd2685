package swarm

import (
	"slices"
	"sync"
)

// A connTable indexes open connections by remote endpoint.
type connTable[K comparable, C any] struct {
	mu    sync.Mutex
	byKey map[K][]*C // open connections to each endpoint, oldest first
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

// all returns the connections to an endpoint, oldest first.
func (r *connTable[K, C]) all(end K) []*C {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.byKey[end])
}

// newest returns the latest connection to an endpoint, or nil.
func (r *connTable[K, C]) newest(end K) *C {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := r.byKey[end]
	if len(all) == 0 {
		return nil
	}
	return all[len(all)-1]
}

// filter returns the connections whose endpoint matches the predicate.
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
