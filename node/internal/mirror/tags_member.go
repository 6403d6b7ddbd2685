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
	// memberTimeout is how long members are waited for, and memberShortTimeout where an answer is here.
	memberTimeout      = time.Second
	memberShortTimeout = 300 * time.Millisecond
	// delegatedQueryTimeout is how long a member has this node ask the registry before it answers.
	delegatedQueryTimeout = 200 * time.Millisecond
	// cachedVisibilityTimeout is enough to tell what is known of a repository.
	cachedVisibilityTimeout = 100 * time.Millisecond
	// memberCooldown is how long a member is passed over that said nothing.
	memberCooldown = 30 * time.Second
)

// visibilityRegistry are Registries that know what they give to anybody.
type visibilityRegistry interface {
	HasLogin(ref upstream.Ref) bool
	IsOpen(ctx context.Context, ref upstream.Ref) (bool, error)
}

// isPublic reports whether members may hear of a repository: its registry gives it to anybody.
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

// mayQuery reports whether members may be asked about a repository: its registry is not known to
// keep it from anybody. While that does not answer it cannot say, and members tell only what is
// open.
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

// rankedMembers are those who can be asked, in the order in which it is for them to ask a registry,
// and this node among them.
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

// queryMembers asks all members of the site for their last answer for a tag, and the first of
// them to ask the registry.
func (ts *Tags) queryMembers(ctx context.Context, ref upstream.Ref, known bool) (all []TagRecord) {
	within := memberTimeout
	if known {
		within = memberShortTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, within)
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
				a, _ = ts.queryMember(ctx, p, ref, i == 0) // who has none says nothing that counts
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

// queryMember asks one member, who may have no answer. Who says nothing is passed over for a
// while.
func (ts *Tags) queryMember(ctx context.Context, p peer.ID, ref upstream.Ref, ask bool) (TagRecord, error) {
	b, err := ts.deps.Net.Request(ctx, p, peers.OpTag, peers.Encode(tagRequest{Ref: canonicalTag(ref), Refresh: ask}))
	if errors.Is(err, context.DeadlineExceeded) {
		ts.unreachable.memberCooldown.Set(string(p), time.Now().Add(memberCooldown))
	}
	if err != nil {
		return TagRecord{}, err
	}
	root, age, err := decodeTagResponse(b)
	return TagRecord{Root: root, Checked: ts.deps.Clock.Now().Add(-age).UTC(), FromMember: p.String()}, err
}

// shouldProbe reports whether it is for this node to ask a registry that is away: no member goes
// before it, or that one has an answer by now.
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

// isSinceOutage reports whether a registry said something since it was found to be away.
func (ts *Tags) isSinceOutage(checked time.Time, a *outage) bool {
	return ts.deps.Clock.Now().Sub(checked) < time.Since(a.since)
}

// HandleTag tells a member of the site the last answer for a tag.
func (ts *Tags) HandleTag(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
	ref, ask, err := decodeTagRequest(req)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, memberTimeout)
	defer cancel()
	if !ts.deps.Site.IsMember(from) || !ts.isPublic(ctx, ref) {
		return nil, errdefs.ErrNotFound
	}
	if _, fresh := ts.fresh(ref); ask && !fresh {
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

// queryForMember asks a registry on behalf of a member. One that is away is being asked.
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
	_, _ = awaitQuery(ctx, q) // what came of it is kept
}
