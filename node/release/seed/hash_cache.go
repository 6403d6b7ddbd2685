package seed

import (
	"hash"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// maxHashCacheBytes limits the memory for the intermediate SHA-256 states from which blobs' torrents are built. It is
// enough for 64 GiB of blobs.
const maxHashCacheBytes = 8 << 20

// hashCache implements blobs.Hashes. It keeps the intermediate hash states of recently stored blobs, so that building
// their torrents needs no second SHA-256 pass.
type hashCache struct {
	maxBytes int
	mu       sync.Mutex
	states   map[digest.Digest]*metainfo.States
	order    []digest.Digest // digests of the cached blobs, oldest first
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

// get returns the intermediate SHA-256 states recorded while blob d was stored, or nil if they are not cached.
func (h *hashCache) get(d digest.Digest) *metainfo.States {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.states[d]
}
