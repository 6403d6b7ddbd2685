package mirror

import (
	"context"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/upstream"
)

// Leader is the member of the site whose turn it is to ask the registry of a tag, for all of them; "": it is
// this node's.
func (ts *Tags) Leader(ctx context.Context, ref upstream.Ref) peer.ID {
	members := ts.rankedMembers(hostOf(ref))
	if len(members) < 2 || members[0] == ts.deps.Net.ID() || !ts.mayQueryMembers(ctx, ref) {
		return ""
	}
	return members[0]
}

// MayDisclose reports whether a peer may hear from this node what a tag is: it is a member of the site, and the
// registry tells anybody.
func (ts *Tags) MayDisclose(ctx context.Context, p peer.ID, ref upstream.Ref) bool {
	return ts.deps.Site.IsMember(p) && ts.isPublic(ctx, ref)
}
