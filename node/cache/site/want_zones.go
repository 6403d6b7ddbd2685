package site

import (
	"cmp"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
)

// isRemote reports whether p counts as outside this node's zone. Manifests ignore zones, because they are too small to
// be worth an election.
func (w *Want) isRemote(p peer.ID) bool { return w.blob.Size > 0 && w.site.members.zones.isRemote(p) }

// splitByZone separates the peers in this node's zone from the others, keeping their order. If this node has no zone,
// all peers are local.
func (w *Want) splitByZone(all []peer.ID) (local, remote []peer.ID) {
	for _, p := range all {
		if w.isRemote(p) {
			remote = append(remote, p)
		} else {
			local = append(local, p)
		}
	}
	return local, remote
}

// nearestFirst sorts all: neighbours in this node's zone, then other neighbours, then peers that must be dialled.
func (w *Want) nearestFirst(all []peer.ID) {
	distance := map[peer.ID]int{}
	for _, p := range all {
		switch {
		case !w.site.IsNeighbour(p):
			distance[p] = 2
		case w.isRemote(p):
			distance[p] = 1
		}
	}
	slices.SortStableFunc(all, func(a, b peer.ID) int { return cmp.Compare(distance[a], distance[b]) })
}

// claimImport decides who downloads the blob from another zone. It returns the member of this zone that has priority
// over this node. If there is none, it marks this node as the zone's importer and returns "".
func (w *Want) claimImport() (first peer.ID) {
	w.update(func() {
		first = w.zoneLeader.peer
		w.importing = first == ""
	})
	return first
}

// importsFor reports whether this node offers to relay the blob from another zone to seeker p. If p resumes a download,
// this node must be ahead of it: otherwise its own data might come from p. The caller holds w.mu.
func (w *Want) importsFor(p seeker) bool {
	return w.importing && p.offset != probeOffset && !w.isRemote(p.peer) && w.isAheadOf(p.offset)
}
