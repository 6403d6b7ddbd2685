package mirror

import (
	"context"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/upstream"
)

// Leader returns the site member that queries ref's registry on behalf of the site, or "" if this node should query
// it.
func (ts *Tags) Leader(ctx context.Context, ref upstream.Ref) peer.ID {
	members := ts.rankedMembers(hostOf(ref))
	if len(members) < 2 || members[0] == ts.deps.Net.ID() || !ts.mayQueryMembers(ctx, ref) {
		return ""
	}
	return members[0]
}

// MayDisclose reports whether this node may reveal a tag's digest to p: p must be a site member, and the repository
// must be public.
func (ts *Tags) MayDisclose(ctx context.Context, p peer.ID, ref upstream.Ref) bool {
	return ts.deps.Site.IsMember(p) && ts.isPublic(ctx, ref)
}
