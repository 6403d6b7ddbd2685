package site

import (
	"cmp"
	"context"
	"errors"
	"io"
	"maps"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/cache/signatures"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/upstream"
)

// forCopy returns the requester and repository with which a member without a permit may copy blob d.
func (s *Site) forCopy(repository string, d digest.Digest) (access.Requester, string) {
	ref, err := upstream.ParseRef(repository + "@" + d.String())
	if err != nil || !s.deps.Waivers.Cover(access.Member, ref) {
		return access.As(access.Member), "" // a repository would stand for a permit
	}
	return access.Requester{Role: access.Member, Copy: true}, repository
}

// allowsCopy reports whether a member may copy blob d of repository, if it has these origins.
func (s *Site) allowsCopy(repository string, d digest.Digest, origins ...access.Origin) bool {
	who, repository := s.forCopy(repository, d)
	return access.Decide(who, repository, origins...) == access.Allow
}

// HasForCopy reports whether blob d is stored, and a member may copy it. It marks nothing as used.
func (s *Site) HasForCopy(repository string, d digest.Digest, size int64) bool {
	if origins := s.deps.Transfers.Origins.Of(d); len(origins) == 0 || !s.allowsCopy(repository, d, origins...) {
		return false
	}
	stored, err := s.deps.Layers.Stat(d)
	return err == nil && stored == size
}

// Copy passes member p's copy of blob to store, from this offset on, and returns its origin. store must verify the digest.
func (s *Site) Copy(
	ctx context.Context, p peer.ID, repository string, blob image.Descriptor, from int64, store func(io.ReadCloser) error,
) (access.Origin, error) {
	r, err := s.openCopy(ctx, p, repository, blob, from)
	if err != nil {
		return access.Origin{}, err
	}
	defer r.Close()
	defer context.AfterFunc(ctx, func() { _ = r.conn.Close() })()
	err = store(r)
	r.verified = err == nil
	return r.Origin, err
}

// ConnectMember connects to a member that a fan-out has reached through others.
func (s *Site) ConnectMember(ctx context.Context, p peer.ID) (err error) {
	hops := s.members.directory.get(p).route
	for i := 1; i < len(hops) && !s.IsMember(p) && err == nil; i++ {
		err = s.connect(ctx, referral{peer: hops[i], via: hops[i-1]})
	}
	return err
}

// openCopy asks the member p for blob from this offset on, to store it.
func (s *Site) openCopy(
	ctx context.Context, p peer.ID, repository string, blob image.Descriptor, from int64,
) (*NeighbourReader, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, s.idleTimeout(), errNeighbourStalled)
	defer cancel()
	q := downloadRequest{Digest: blob.Digest, From: from, Repository: repository, Copy: true}
	r, _, err := s.newWant(blob, Terms{}, nil).openStream(ctx, p, q)
	if r == nil {
		return nil, cmp.Or(err, ErrNoCopy)
	}
	return r, nil
}

// originOfCopy returns what a holder's origin becomes in a copy. The holder's login is not this node's, so its clients
// must show their own. ok is false if this node's settings would not let it pass the copy on.
func (s *Site) originOfCopy(q downloadRequest, theirs access.Origin) (o access.Origin, ok bool) {
	if o = atMember(theirs); o.NeedsLogin() {
		o = waivedOrigin(theirs)
	}
	return o, o.Source >= access.FromOldVersion && s.allowsCopy(q.Repository, q.Digest, o)
}

// MayCopySignatures reports whether p is a member that may copy image d as it came from this repository.
func (s *Site) MayCopySignatures(p peer.ID, repository string, d digest.Digest) bool {
	return s.IsMember(p) && slices.ContainsFunc(s.deps.Transfers.Origins.Of(d), func(o access.Origin) bool {
		return o.Repository == repository && s.allowsCopy(repository, d, o)
	})
}

// RequestMembersSignatures is [Site.RequestSignatures] for an image of which mere neighbours must not learn.
func (s *Site) RequestMembersSignatures(ctx context.Context, d digest.Digest) [][]byte {
	to := s.informedMembers(ctx, surveyRequest{Signed: d})
	return slices.Collect(maps.Values(s.requestAll(ctx, to, peers.OpSigned, signatures.EncodeRequest(d))))
}

// ErrNoCopy means that no member lets this node copy a blob.
var ErrNoCopy = errors.New("no member sends it")
