package site

import (
	"context"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
)

// waiverWait is how long a member's download waits for this node's probes. It is below minIdleTimeout.
const waiverWait = 2 * time.Second

// offersWaiver reports whether member p should ask for the stored blob d with a waiver. It says so too while the probes
// are still running, because p waits only briefly for this answer.
func (s *Site) offersWaiver(p peer.ID, d digest.Digest) bool {
	ctx, cancel := context.WithTimeout(context.Background(), tags.RecoveryTimeout)
	defer cancel()
	for _, o := range s.deps.Transfers.Origins.Of(d) {
		q := peerRequest{peer: p, digest: d, repository: o.Repository, isWaived: true}
		ref, isCovered := s.waivable(q)
		if !isCovered {
			continue
		}
		if _, ok := s.canServe(q); !ok {
			continue
		}
		if isDown := s.deps.Waivers.ConfirmOutage(ctx, ref); isDown || ctx.Err() != nil {
			return true
		}
	}
	return false
}

// waive reports whether q gets a waiver now.
func (s *Site) waive(ctx context.Context, q peerRequest) bool {
	ref, ok := s.waivable(q)
	if !ok {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, waiverWait)
	defer cancel()
	return s.deps.Waivers.ConfirmOutage(ctx, ref)
}

// waivable returns the blob of q, and whether q would get a waiver in an outage. A member cannot make this node probe a
// repository from which it has nothing.
func (s *Site) waivable(q peerRequest) (upstream.Ref, bool) {
	ref, err := upstream.ParseRef(q.repository + "@" + q.digest.String())
	if err != nil || !s.IsMember(q.peer) || !s.deps.Waivers.Cover(access.Member, ref) {
		return ref, false
	}
	origins := s.deps.Transfers.Origins
	arriving, _ := origins.OfPartial(q.digest)
	isFromThere := func(o access.Origin) bool { return o.Repository == q.repository }
	return ref, isFromThere(arriving) || slices.ContainsFunc(origins.Of(q.digest), isFromThere)
}

// waivedOrigin returns the origin of bytes that a member sends under a waiver, and whose origin there is theirs. It has
// the narrowest scope, because no login of this node has earned them.
func waivedOrigin(theirs access.Origin) access.Origin {
	theirs.Scope = access.ClientLogin
	return atMember(theirs.WithoutCheck())
}
