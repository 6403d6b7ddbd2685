package tags

import (
	"context"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/upstream"
)

// delegatedQueryTimeout is how long this node waits for the registry when it resolves a tag at a member's request.
const delegatedQueryTimeout = 200 * time.Millisecond

// forMember returns the requester as which this node answers members' questions about tags. Those questions carry no
// permit, so a member sees only what a local user without the node's logins would.
func forMember() access.Requester { return access.As(access.User) }

// HandleAnswer responds to a member with this node's newest answer for a tag, or with a list of tags.
func (ts *Resolver) HandleAnswer(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
	q, err := peers.DecodeMessage[answerRequest](req)
	if err != nil {
		return nil, err
	}
	if !ts.deps.Site.IsMember(from) {
		return nil, api.ErrNotFound
	}
	ref, _ := upstream.ParseRef(q.Ref) // validated
	var a answerResponse
	switch {
	case !ts.mayTell(from, ref, q.Insecure):
	case q.List != "":
		a.Tags = ts.listForMember(ref, q)
	default:
		a = ts.newestResponse(ctx, ref, q)
	}
	if q.List == "" && ts.isShared(from, ref) { // the registry's answer may be verified although the mirror's is not
		a.Outsiders = ts.outsidersResponse(ref, q.Insecure)
	}
	return peers.Encode(a), nil
}

// newestResponse returns the newest answer for tag ref that the member who sent q may know.
func (ts *Resolver) newestResponse(ctx context.Context, ref upstream.Ref, q answerRequest) answerResponse {
	a := ts.answerForMember(ctx, ref, q.Refresh)
	if q.Waive && a.Root == nil {
		if private := ts.waivedAnswer(ref); private.isKnown() {
			isDown := ts.deps.Waivers.confirm(ctx, ref)
			if isDown {
				a = ts.waivedAnswer(ref) // it has aged meanwhile
			}
		}
	}
	if a.isKnown() {
		a.Direct = ts.isDirect(ref, ts.answerFor(ref).Image)
		a.Verified = !ts.isUnverified(ref)
	}
	if !a.Verified && !q.Insecure { // a mirror may have answered meanwhile
		a = answerResponse{}
	}
	a.Renamed = ts.Renamed(ref)
	return a
}

// answerForMember returns the newest answer for tag ref. With refresh, it first tries the registry briefly.
func (ts *Resolver) answerForMember(ctx context.Context, ref upstream.Ref, refresh bool) answerResponse {
	isPrivate := ts.deps.Source.IsKnownPrivate(ref)
	if refresh && !isPrivate && !ts.IsUnreachable(ref) {
		ctx, cancel := context.WithTimeout(ctx, delegatedQueryTimeout)
		defer cancel()
		_, _ = ts.ResolveUpstream(ctx, forMember(), ref) // the query records its own result
	}
	rec, r := ts.recall(forMember(), ref)
	isUnsharedRefusal := r != nil && !r.Shared
	isPrivateImage := r == nil && isPrivate
	if isUnsharedRefusal || isPrivateImage {
		return answerResponse{}
	}
	return ts.responseOf(rec, r)
}

// waivedAnswer returns what a member may know of the private tag ref under a waiver.
func (ts *Resolver) waivedAnswer(ref upstream.Ref) answerResponse {
	rec, r := ts.recallWaived(ref)
	wasPublic := rec != nil && rec.Anonymous
	isPublicRefusal := r != nil && (wasPublic || r.Shared) && !ts.deps.Source.IsKnownPrivate(ref)
	if isPublicRefusal || !ts.deps.Waivers.patterns.Match(ref.Repository()) {
		return answerResponse{}
	}
	a := ts.responseOf(rec, r)
	a.Waived = true
	return a
}

// responseOf builds the response that tells a member about refusal r or, if r is nil, about image rec. The response is
// empty if both are nil, or if the answer is dated in the future.
func (ts *Resolver) responseOf(rec *pulled.TagRecord, r *refusal) answerResponse {
	var a answerResponse
	var at time.Time
	var slack time.Duration
	if r != nil {
		a = answerResponse{Missing: r.Missing, Refused: !r.Missing, Reason: r.Reason}
		at, slack = r.At, r.Slack
	} else if rec != nil {
		a.Root = &image.Descriptor{MediaType: rec.Root.MediaType, Digest: rec.Root.Digest, Size: rec.Root.Size}
		a.Mirror = rec.FromMirror
		at, slack = rec.Checked, rec.Slack
	}
	age := min(ts.deps.Clock.Now().Sub(at), MaxAge)
	if !a.isKnown() || age < 0 {
		return answerResponse{}
	}
	a.Age = (age + time.Millisecond - 1).Milliseconds()
	a.Slack = min(slack.Milliseconds(), a.Age)
	return a
}

func (ts *Resolver) listForMember(ref upstream.Ref, q answerRequest) (names []string) {
	var tags []upstream.Ref
	switch {
	case q.List == listCached && !ts.deps.Source.IsKnownPrivate(ref):
		who := forMember()
		if q.ForOutsider {
			who = access.As(access.Served)
		}
		tags = ts.storedTags(who, ref)
	case q.List == listPublic:
		var wasPublic bool
		tags, wasPublic = chooseControls(ref, ts.memory.publicTags(ref))
		if wasPublic {
			tags = append(tags, ref)
		}
	}
	size := 0
	for _, t := range tags {
		name := canonicalTag(t)
		size += len(name) + len(`"",`)
		if size > MaxAnswerResponse-MaxTagResponse {
			break
		}
		names = append(names, name)
	}
	return names
}
