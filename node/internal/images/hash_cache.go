package images

import (
	"hash"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// maxHashCacheBytes bounds the states of hashes that are remembered, in bytes: those of 64 GiB.
const maxHashCacheBytes = 8 << 20

// hashCache remembers what hashing the latest blobs said about their torrents, so that
// publishing them takes no second SHA-256 of every byte. It is the blobs.Hashes.
type hashCache struct {
	maxBytes int // bytes
	mu       sync.Mutex
	states   map[digest.Digest]*metainfo.States
	order    []digest.Digest // oldest first
	bytes    int
}

func (h *hashCache) New(alg digest.Algorithm) hash.Hash { return metainfo.NewStates(alg) }

func (h *hashCache) Stored(d digest.Digest, by hash.Hash) {
	s := by.(*metainfo.States)
	h.mu.Lock()
	defer h.mu.Unlock()
	if s.Kept() == 0 || h.states[d] != nil {
		return
	}
	if h.states == nil {
		h.states = map[digest.Digest]*metainfo.States{}
	}
	h.states[d] = s
	h.order = append(h.order, d)
	for h.bytes += s.Kept(); h.bytes > h.maxBytes; h.order = h.order[1:] {
		h.bytes -= h.states[h.order[0]].Kept()
		delete(h.states, h.order[0])
	}
}

// get is what hashing a blob said, nil if that is forgotten.
func (h *hashCache) get(d digest.Digest) *metainfo.States {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.states[d]
}
