package images

import (
	"sync"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"
)

// downloadStats is what a download has got, and from whom.
type downloadStats struct {
	mu       sync.Mutex
	from     map[string]int64 // bytes by peer
	fromDisk int64
	saved    int64                  // by how many bytes the torrents were shorter on the wire
	seen     map[digest.Digest]bool // blobs that were here or have come
}

func (d *download) countPeerBytes(from peer.ID, n int64) { d.countBytes(from.String(), n) }

func (d *download) countBytes(from string, n int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.from[from] += n
}

// sources are the bytes got from peers, in all and by peer.
func (d *download) sources() (int64, map[string]int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	total := int64(0)
	for _, n := range d.from {
		total += n
	}
	return total, d.from
}

// wireBytes is how many of n bytes from peers passed the wire, 0 where that is all of them.
func (d *download) wireBytes(n int64) int64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.saved == 0 {
		return 0
	}
	return max(n-d.saved, 1)
}

// resumedBytes are the bytes that were here already.
func (d *download) resumedBytes() int64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.fromDisk
}
