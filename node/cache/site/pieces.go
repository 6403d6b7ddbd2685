package site

import (
	"context"
	"os"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/traffic/access"
)

// liarBan is how long a member that signed a false claim is ignored.
const liarBan = 366 * 24 * time.Hour

// MayServeMember reports whether member may download the cached blob d.
func (s *Site) MayServeMember(member peer.ID, d digest.Digest) bool {
	if !s.IsMember(member) {
		return false
	}
	_, ok := s.canServe(peerRequest{peer: member, digest: d})
	return ok
}

// OpenForMember opens the cached blob d, whose pieces member has requested.
func (s *Site) OpenForMember(ctx context.Context, member peer.ID, d digest.Digest) (*os.File, error) {
	if !s.MayServeMember(member, d) {
		return nil, access.ErrWithheld
	}
	return s.openStored(ctx, peerRequest{peer: member, digest: d})
}

// MayRelay reports whether member may get parts of a manifest's layer that this node does not have yet.
func (s *Site) MayRelay(member peer.ID, manifest, layer digest.Digest) bool {
	isOpen := access.Decide(access.As(access.Member), "", s.deps.Transfers.Origins.Of(manifest)...) == access.Allow
	if isOpen && !s.permits.hasEverSent(layer) { // members have sent the pieces without a permit
		return s.MayServeMember(member, manifest)
	}
	w := s.findWant(layer)
	if w == nil || w.memory != nil { // the origin of bytes in memory says nothing about the pieces
		return false
	}
	return s.IsMember(member) && w.mayServe(peerRequest{peer: member, digest: layer})
}

// BanMember stops asking a member for anything.
func (s *Site) BanMember(member peer.ID) { s.health.markCorrupt(member, liarBan) }
