package tags

import (
	"context"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
)

// Leader returns the peer that queries ref's registry on behalf of this node's whole site, or "" if this node should
// query it.
func (ts *Resolver) Leader(_ context.Context, ref upstream.Ref) peer.ID {
	members := ts.rankedMembers(access.HostOf(ref))
	if len(members) < 2 {
		return ""
	}
	leader := members[0]
	if leader == ts.deps.Net.ID() || !ts.mayQueryMembers(ref) {
		return ""
	}
	usesSameRegistry := ts.isShared(leader, ref) && ts.alias(ref) == ""
	if !usesSameRegistry {
		return ""
	}
	return leader
}

// MayDisclose reports whether this node answers peer p's questions about tag ref. It asks the registry for p only
// without credentials.
func (ts *Resolver) MayDisclose(p peer.ID, ref upstream.Ref) bool {
	isVerified := ts.verifies(ref) || ts.isThisMachine(ref) // whichever endpoint answers
	return isVerified && ts.mayTell(p, ref, false) && !ts.deps.Source.IsKnownPrivate(ref)
}

// Head sends a HEAD request for ref on behalf of who, and returns the unverified digest that the registry reports. If
// the registry reports none, d is "", and err may be nil. isOpen means that no login was needed.
func (ts *Resolver) Head(
	ctx context.Context, who access.Requester, ref upstream.Ref,
) (d digest.Digest, isOpen bool, err error) {
	d, sent, err := ts.deps.Source.Head(ctx, who, ref)
	return d, d != "" && sent.IsAnonymous(), err
}
