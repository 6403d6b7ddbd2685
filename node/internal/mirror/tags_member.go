package mirror

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// memberTimeout is how long to wait for members to resolve a tag. memberShortTimeout applies if the tag is cached
	// locally.
	memberTimeout      = time.Second
	memberShortTimeout = 300 * time.Millisecond
	// delegatedQueryTimeout is how long this node waits for the registry when it refreshes a tag for a member.
	delegatedQueryTimeout = 200 * time.Millisecond
	// cachedVisibilityTimeout is the timeout for checking whether a repository is public. It is deliberately so short
	// that only a cached answer arrives in time.
	cachedVisibilityTimeout = 100 * time.Millisecond
	// memberCooldown is how long a member is skipped after a tag request to it timed out.
	memberCooldown = 30 * time.Second
)

// visibilityRegistry is a registry client that can check whether an image is available without a login.
type visibilityRegistry interface {
	HasLogin(ref upstream.Ref) bool
	IsOpen(ctx context.Context, ref upstream.Ref) (bool, error)
}

// isPublic reports whether ref's repository needs no login, so that its tags may be revealed to members.
func (ts *Tags) isPublic(ctx context.Context, ref upstream.Ref) bool {
	r, ok := ts.deps.Registries.(visibilityRegistry)
	if !ok {
		return false
	}
	if !r.HasLogin(ref) {
		return true
	}
	open, err := r.IsOpen(ctx, ref)
	return open && err == nil
}

// mayQueryMembers reports whether members may be asked about ref: its repository must not be known to be private.
// Unknown visibility, as during an outage, is acceptable because members reveal only public tags.
func (ts *Tags) mayQueryMembers(ctx context.Context, ref upstream.Ref) bool {
	r, ok := ts.deps.Registries.(visibilityRegistry)
	if !ok || !r.HasLogin(ref) {
		return ok
	}
	ctx, cancel := context.WithTimeout(ctx, cachedVisibilityTimeout)
	defer cancel()
	open, err := r.IsOpen(ctx, ref)
	return open || err != nil && !errors.Is(err, upstream.ErrNotFound)
}

// rankedMembers returns the responsive members and this node, in a hash order on which all members agree. The first is
// responsible for querying host.
func (ts *Tags) rankedMembers(host string) []peer.ID {
	if ts.deps.Net == nil {
		return nil
	}
	now := time.Now()
	all := slices.DeleteFunc(ts.deps.Site.Members(), func(p peer.ID) bool { return ts.unreachable.memberCooldown.Active(string(p), now) })
	all = append(all, ts.deps.Net.ID())
	slices.SortFunc(all, func(a, b peer.ID) int {
		i, j := sha256.Sum256([]byte(string(a)+host)), sha256.Sum256([]byte(string(b)+host))
		return cmp.Or(bytes.Compare(i[:], j[:]), cmp.Compare(a, b))
	})
	return all
}

// queryMembers returns the digests that site members have cached for tag ref. The member that queries the registry for
// the whole site is asked to refresh its record first. known means that this node has a cached record too, which
// shortens the timeout.
func (ts *Tags) queryMembers(ctx context.Context, ref upstream.Ref, known bool) (all []TagRecord) {
	timeout := memberTimeout
	if known {
		timeout = memberShortTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	members := ts.rankedMembers(hostOf(ref))
	if len(members) < 2 || !ts.mayQueryMembers(ctx, ref) {
		return nil
	}
	answers := make(chan TagRecord, len(members))
	for i, p := range members {
		go func() {
			a := TagRecord{}
			if p != ts.deps.Net.ID() {
				a, _ = ts.queryMember(ctx, p, ref, i == 0) // empty records are dropped below
			}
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

// queryMember returns member p's record for a tag; its Root is empty if p has none. A member that times out is skipped
// for memberCooldown.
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

// shouldProbe reports whether this node should test if the registry of outage a is back. Site members normally leave
// that to the first responsive member in an agreed order. It is true if that is this node, or if that member has
// reached the registry since the outage began.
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

// isSinceOutage reports whether checked is after the start of the outage.
func (ts *Tags) isSinceOutage(checked time.Time, a *outage) bool {
	return ts.deps.Clock.Now().Sub(checked) < time.Since(a.since)
}

// HandleTag responds to a site member with this node's cached record for a tag.
func (ts *Tags) HandleTag(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
	ref, refresh, err := decodeTagRequest(req)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, memberTimeout)
	defer cancel()
	if !ts.deps.Site.IsMember(from) || !ts.isPublic(ctx, ref) {
		return nil, errdefs.ErrNotFound
	}
	if _, fresh := ts.fresh(ref); refresh && !fresh {
		ts.queryForMember(ctx, ref)
	}
	last, ok := ts.Cached(ref)
	age := ts.deps.Clock.Now().Sub(last.Checked)
	if !ok || age < 0 || !ts.hasDocument(last.Root) {
		return peers.Encode(tagResponse{}), nil
	}
	ts.deps.Site.ShareWithMembers(last.Root.Digest)
	root := image.Descriptor{MediaType: last.Root.MediaType, Digest: last.Root.Digest, Size: last.Root.Size}
	return peers.Encode(tagResponse{Root: &root, Age: age.Milliseconds()}), nil
}

// queryForMember refreshes a tag on behalf of a member. It skips unreachable registries, which are already being
// probed.
func (ts *Tags) queryForMember(ctx context.Context, ref upstream.Ref) {
	if _, isAway := ts.unreachable.touch(ref); isAway {
		return
	}
	q, leave, err := ts.startQuery(ref)
	if err != nil {
		return
	}
	defer leave()
	ctx, cancel := context.WithTimeout(ctx, delegatedQueryTimeout)
	defer cancel()
	_, _ = awaitQuery(ctx, q) // the query caches its own result
}
