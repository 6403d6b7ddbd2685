package mirror

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// memberTimeout is how long to wait for the other nodes of this node's site to resolve a tag. A site is a group of
	// nodes that share a secret. memberShortTimeout applies instead if the tag is cached locally.
	memberTimeout      = time.Second
	memberShortTimeout = 300 * time.Millisecond
	// delegatedQueryTimeout is how long this node waits for the registry when it resolves a tag at a peer's request.
	delegatedQueryTimeout = 200 * time.Millisecond
	// memberCooldown is how long a peer is not asked to resolve tags after such a request to it timed out.
	memberCooldown = 30 * time.Second
)

// forMember is the requester for members' questions about tags. They come without a permit, so they get what a user
// without the node's logins does.
func forMember() access.Requester { return access.As(access.User) }

// mayQueryMembers reports whether members are worth asking for tag ref. They reveal only public tags.
func (ts *Tags) mayQueryMembers(ref upstream.Ref) bool { return !ts.deps.Source.isKnownPrivate(ref) }

// rankedMembers returns this node and the responsive nodes of its site, sorted by a hash so that every node computes
// the same order. A site is a group of nodes that share a secret. The first node queries the registry host for all of
// them.
func (ts *Tags) rankedMembers(host string) []peer.ID {
	if ts.deps.Net == nil {
		return nil
	}
	return rankPeers(host, append(ts.responsive(ts.deps.Site.Members()), ts.deps.Net.ID()))
}

// responsive removes the members whose tag requests timed out recently.
func (ts *Tags) responsive(members []peer.ID) []peer.ID {
	now := time.Now()
	return slices.DeleteFunc(members, func(p peer.ID) bool { return ts.unreachable.memberCooldown.Active(string(p), now) })
}

// queryMembers returns the digests that the other nodes of this node's site have cached for tag ref. A site is a group
// of nodes that share a secret. The node that queries the registry for the whole site is asked to refresh its record
// first. known means that this node has a cached record too, which shortens the timeout.
func (ts *Tags) queryMembers(ctx context.Context, ref upstream.Ref, known bool) (all []TagRecord) {
	timeout := memberTimeout
	if known {
		timeout = memberShortTimeout
	}
	ranked := ts.rankedMembers(hostOf(ref))
	if len(ranked) < 2 || !ts.mayQueryMembers(ref) {
		return nil
	}
	surveying, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	leader, members := ranked[0], ts.responsive(ts.deps.Site.MembersWithTag(surveying, canonicalTag(ref)))
	if leader != ts.deps.Net.ID() && !slices.Contains(members, leader) {
		members = append(members, leader)
	}
	ctx, cancel = context.WithTimeout(ctx, timeout)
	defer cancel()
	answers := make(chan TagRecord, len(members))
	for _, p := range members {
		go func() {
			a, _ := ts.queryMember(ctx, p, ref, p == leader) // empty records are dropped below
			answers <- a
		}()
	}
	for range members {
		if a := <-answers; a.Root.Digest != "" {
			all = append(all, a)
		}
	}
	return all
}

// queryMember asks peer p which digest it has cached for tag ref. With refresh, p first tries the registry. The
// result's Root is empty if p has none. A peer that times out is skipped for memberCooldown.
func (ts *Tags) queryMember(ctx context.Context, p peer.ID, ref upstream.Ref, refresh bool) (TagRecord, error) {
	b, err := ts.deps.Net.Request(ctx, p, peers.OpTag, peers.Encode(tagRequest{Ref: canonicalTag(ref), Refresh: refresh}))
	if errors.Is(err, context.DeadlineExceeded) {
		ts.unreachable.memberCooldown.Set(string(p), time.Now().Add(memberCooldown))
	}
	if err != nil {
		return TagRecord{}, err
	}
	root, age, err := decodeTagResponse(b)
	return TagRecord{Root: root, Checked: ts.deps.Clock.Now().Add(-age).UTC(), FromMember: p.String()}, err
}

// shouldProbe reports whether this node should test if the unreachable registry in a is back. Nodes that share a site
// secret normally leave the test to one of them, the first responsive node in an agreed order. The result is true if
// this node is that node, or if that node has reached the registry since the outage began.
func (ts *Tags) shouldProbe(ctx context.Context, a *outage) bool {
	for _, p := range ts.rankedMembers(hostOf(a.ref)) {
		if p == ts.deps.Net.ID() {
			break
		}
		asking, cancel := context.WithTimeout(ctx, memberTimeout)
		said, err := ts.queryMember(asking, p, a.ref, true)
		cancel()
		if err == nil {
			return ts.isSinceOutage(said.Checked, a)
		}
	}
	return true
}

// isSinceOutage reports whether checked, the time at which a registry confirmed a tag, is after outage a began.
func (ts *Tags) isSinceOutage(checked time.Time, a *outage) bool {
	return ts.deps.Clock.Now().Sub(checked) < time.Since(a.since)
}

// HandleTag answers another node of this node's site with the digest that this node has cached for a tag. A site is a
// group of nodes that share a secret.
func (ts *Tags) HandleTag(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
	ref, refresh, err := decodeTagRequest(req)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, memberTimeout)
	defer cancel()
	if !ts.MayDisclose(from, ref) {
		return nil, errdefs.ErrNotFound
	}
	if _, fresh := ts.fresh(forMember(), ref); refresh && !fresh {
		ts.queryForMember(ctx, ref)
	}
	last, ok := ts.cachedFor(forMember(), ref)
	age := ts.deps.Clock.Now().Sub(last.Checked)
	if !ok || age < 0 || !ts.hasDocument(forMember(), ref, last.Root) {
		return peers.Encode(tagResponse{}), nil
	}
	root := image.Descriptor{MediaType: last.Root.MediaType, Digest: last.Root.Digest, Size: last.Root.Size}
	return peers.Encode(tagResponse{Root: &root, Age: age.Milliseconds()}), nil
}

// queryForMember queries the registry for tag ref at a peer's request, to refresh the cached digest. It skips
// unreachable registries, which are already being retried in the background.
func (ts *Tags) queryForMember(ctx context.Context, ref upstream.Ref) {
	if _, isAway := ts.unreachable.touch(ref); isAway {
		return
	}
	q, leave, err := ts.startQuery(forMember(), ref)
	if err != nil {
		return
	}
	defer leave()
	ctx, cancel := context.WithTimeout(ctx, delegatedQueryTimeout)
	defer cancel()
	_, _ = awaitQuery(ctx, q) // the query caches its own result
}
