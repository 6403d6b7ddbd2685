package tags

import (
	"context"

	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
)

// RememberTag records an answer that the node got for tag ref outside a pull, unless it knows a newer one. The origins
// of rec.Root decide who may know it.
func (ts *Resolver) RememberTag(ref upstream.Ref, rec pulled.TagRecord) {
	if !isBetween(rec.Checked, ts.memory.get(canonicalTag(ref)).time(), ts.deps.Clock.Now()) {
		ts.rememberImage(access.As(access.Local), ref, rec)
	}
}

// LastImage returns the newest image that tag ref is known to have meant, even if it is no longer cached.
func (ts *Resolver) LastImage(ref upstream.Ref) (_ pulled.TagRecord, ok bool) {
	if ref.Tag == "" {
		return pulled.TagRecord{}, false
	}
	if last := ts.memory.get(canonicalTag(ref)).Image; last != nil {
		return *last, true
	}
	return ts.Cached(ref)
}

// MayHaveOldAnswer reports whether [Resolver.Resolve] could answer who about tag ref without the registry. If it
// cannot, there is no point in waiting for a registry that is silent. The members may take a second to answer.
func (ts *Resolver) MayHaveOldAnswer(ctx context.Context, who access.Requester, ref upstream.Ref) bool {
	_, isKnown := ts.LastImage(ref)
	if !isKnown {
		ts.pollAllMembers(ctx, ref)
		_, isKnown = ts.LastImage(ref)
	}
	// Members may still tell more: once this node has met them, or once they have confirmed the outage for a waiver.
	return isKnown || ts.deps.Site.IsJoining() || ts.deps.Waivers.Concern(who, ref)
}

// IsRepositoryRefused reports whether ref's registry has refused the whole repository to who, and has not served it
// since.
func (ts *Resolver) IsRepositoryRefused(who access.Requester, ref upstream.Ref) bool {
	return ts.refusalIn(who, ref, ts.memory.get(ref.Repository())) != nil
}
