package mirror

import (
	"context"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/upstream"
)

// Leader returns the peer that queries ref's registry on behalf of this node's whole site, or "" if this node should
// query it. A site is a group of nodes that share a secret.
func (ts *Tags) Leader(ctx context.Context, ref upstream.Ref) peer.ID {
	members := ts.rankedMembers(hostOf(ref))
	if len(members) < 2 || members[0] == ts.deps.Net.ID() || !ts.mayQueryMembers(ctx, ref) {
		return ""
	}
	return members[0]
}

// MayDisclose reports whether this node may reveal the digest of tag ref to peer p. The peer must share this node's
// site secret, and the repository must be public.
func (ts *Tags) MayDisclose(ctx context.Context, p peer.ID, ref upstream.Ref) bool {
	return ts.deps.Site.IsMember(p) && ts.isPublic(ctx, ref)
}
