package peers

import (
	"bytes"
	"crypto/sha256"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
)

// Rank sorts all by rendezvous hashing, and returns it. All nodes order any two peers alike for the same key.
func Rank(key string, all []peer.ID) []peer.ID {
	scores := make(map[peer.ID][]byte, len(all))
	for _, p := range all {
		scores[p] = RendezvousScore(key, p)
	}
	slices.SortFunc(all, func(a, b peer.ID) int { return bytes.Compare(scores[a], scores[b]) })
	return all
}

// RendezvousScore returns the rank of p for key. The lowest comes first.
func RendezvousScore(key string, p peer.ID) []byte {
	sum := sha256.Sum256([]byte(string(p) + key))
	return sum[:]
}
