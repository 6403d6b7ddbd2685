package site

import (
	"context"
	"os"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/blobfetch"
)

// A peerRequest is a neighbour's request for a blob.
type peerRequest struct {
	peer       peer.ID
	digest     digest.Digest
	repository string // if set, only permits for this repository count
	isWaived   bool   // a waiver for that repository counts instead
	isCopy     bool   // see downloadRequest.Copy
}

// requesterOf returns the requester and repository with which q may read a blob that has these origins.
func (s *Site) requesterOf(q peerRequest, origins ...access.Origin) (who access.Requester, repository string, ok bool) {
	allows := func() bool { return access.Decide(who, repository, origins...) == access.Allow }
	if !s.IsMember(q.peer) {
		who = access.Requester{Role: access.Neighbour, SameMachine: s.deps.IsHere(q.peer)}
		return who, "", allows()
	}
	if q.isCopy {
		who, repository = s.forCopy(q.repository, q.digest)
		return who, repository, allows()
	}
	if who = access.As(access.Member); allows() {
		return who, "", true
	}
	if q.isWaived {
		if who.Waived, repository = true, q.repository; allows() {
			return who, repository, true
		}
		return access.Requester{}, "", false
	}
	for _, permit := range s.permits.of(q.peer, q.digest) {
		repository = permit.repository
		if (q.repository == "" || q.repository == repository) && allows() {
			return who, repository, true
		}
	}
	return access.Requester{}, "", false
}

func (s *Site) allows(q peerRequest, origins ...access.Origin) bool {
	_, _, ok := s.requesterOf(q, origins...)
	return ok
}

// canServe reports whether q's blob is stored and allowed, and returns its size. It marks the blob as used, so that it
// is not collected before the download.
func (s *Site) canServe(q peerRequest) (size int64, ok bool) {
	if !s.allows(q, s.deps.Transfers.Origins.Of(q.digest)...) || s.deps.Pulled.IsOnlyInBlocked(q.digest) {
		return 0, false
	}
	size, err := s.deps.Layers.Use(q.digest)
	return size, err == nil
}

// openStored opens q's blob.
func (s *Site) openStored(ctx context.Context, q peerRequest) (*os.File, error) {
	who, repository, _ := s.requesterOf(q, s.deps.Transfers.Origins.Of(q.digest)...)
	return s.gate.Open(ctx, who, repository, q.digest)
}

// bestOrigin returns the origin of the stored blob that allows q, and is worth most to its sender.
func (s *Site) bestOrigin(q peerRequest) (best access.Origin) {
	bestRank := -1
	for _, o := range s.deps.Transfers.Origins.Of(q.digest) { // the widest come first
		rank := 0
		if access.Decide(access.As(access.Served), q.repository, o) == access.Allow {
			if rank++; o.Repository == q.repository {
				rank++
			}
		}
		if rank > bestRank && s.allows(q, o) {
			best, bestRank = o, rank
		}
	}
	return best
}

// atMember returns what origin o of this node becomes at a member that gets the bytes from here.
func atMember(o access.Origin) access.Origin {
	o.Source = min(o.Source, access.FromMember)
	return o
}

// originText returns the text in which this node names its origin o to a member. The source "registry" says that the
// origin is no old mark. Peers that do not recheck old marks never name a better source than "member", and read
// "registry" as "member".
func originText(o access.Origin) string {
	if o.IsConfirmed() && o.IsChecked() {
		o.Source = access.FromRegistry
		return o.String()
	}
	return atMember(o).String()
}

// parseOriginText parses the origin that a member has named. See [originText].
func parseOriginText(text string) access.Origin {
	o := access.ParseOrigin(text)
	if o.Source != access.FromRegistry {
		return o.FromEarlierVersion()
	}
	return o
}

// originFrom returns the origin of the bytes with which p answers q. said is the origin that p names, or "". ok is
// false if p sends them because of a permit that this download does not have.
func (w *Want) originFrom(p peer.ID, q downloadRequest, said string, permit *Permit) (o access.Origin, ok bool) {
	o = access.Origin{Source: access.FromNeighbour, Scope: access.Intranet, Repository: w.terms.Expected.Repository}
	// p may have become a member since q was sent. It has then applied its permits for any repository.
	isUnnamed := q.Repository == ""
	theirs := w.site.deps.Transfers.Origins.Current(q.Digest, parseOriginText(said))
	switch {
	case q.Copy:
		o, ok = w.site.originOfCopy(q, theirs)
		return o, ok && w.site.IsMember(p)
	case !w.site.IsMember(p):
		if !w.site.deps.IsHere(p) && !w.site.HasSecret() { // during the handshake, it may count this node as a member
			o.Scope = access.Public
		}
		return o, true
	case isUnnamed && w.site.permits.hasSentOther(q.Digest, permit):
		return o, false
	case q.Sample != nil:
		return atMember(q.Sample.Origin), true
	case !theirs.NeedsLogin() && theirs.Source >= access.FromOldVersion:
		return atMember(theirs), true
	case q.Waive:
		return waivedOrigin(theirs), theirs.Repository == q.Repository && theirs.Source >= access.FromOldVersion
	case permit != nil && isUnnamed && permit.IsOnlyListed: // it does not compare the repository
		o.Source, o.Scope = access.FromOldVersion, permit.origin.Scope
		return o, true
	case permit != nil:
		return atMember(permit.origin), true
	}
	o.Source = access.FromOldVersion
	return o, isUnnamed
}

// relaysStranger reports whether a member that names via and o sends unverified bytes from outside the site. via alone
// does not show that: it may be a member that has left, or to which this node is not connected.
func (s *Site) relaysStranger(via peer.ID, o access.Origin) bool {
	return via != "" && !s.IsMember(via) && (o.Source == access.FromNeighbour || o.Source == access.FromSwarm)
}

// OriginAtMembers returns the origin that a stored blob would get if a member sent it now, or the zero Origin. It
// settles for that of a passed-on mirror only if no other holder has a better one.
func (s *Site) OriginAtMembers(ctx context.Context, blob image.Descriptor, t Terms) (o access.Origin) {
	w, empty := s.newWant(blob, t, nil), blobfetch.Range{From: blob.Size, To: blob.Size}
	w.AskAll()
	if !w.authorize(ctx) {
		return access.Origin{}
	}
	for _, p := range s.holdersAmong(ctx, s.membersIn(HealthyNeighbours), blob.Digest, w.permit) {
		if part, _, _ := w.openFrom(ctx, p, empty, false); part != nil {
			_ = part.Close()
			if part.via == "" && part.Origin.Source != access.FromNeighbour {
				o = part.Origin
			}
		}
		if o != (access.Origin{}) && !o.IsFromMirror() {
			break
		}
	}
	return o
}

// HasMereNeighbours reports whether a neighbour is not a member.
func (s *Site) HasMereNeighbours() bool {
	return slices.ContainsFunc(s.neighbours(HealthyNeighbours), func(p peer.ID) bool { return !s.IsMember(p) })
}

// IsHere reports whether a connected peer runs on this machine.
func (s *Site) IsHere(p peer.ID) bool { return s.deps.IsHere(p) }
