package mirror

import (
	"context"
	"io"
	"os"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/cache/blobfetch"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/upstream"
)

// OpenForMember opens the cached blob d, whose pieces member has requested.
func (p *Puller) OpenForMember(ctx context.Context, member peer.ID, d digest.Digest) (*os.File, error) {
	if !p.MayServeMember(member, d) {
		return nil, access.ErrWithheld
	}
	return p.deps.Site.openStored(ctx, peerRequest{peer: member, digest: d})
}

// OpenMounted opens a range of the mounted layer d, which the download of [Puller.CacheMounted] then fetches first. The
// bytes are unverified. It relies on a saved consent, so it must not answer a client's request.
func (p *Puller) OpenMounted(
	ctx context.Context, who access.Requester, name string, d digest.Digest, want blobfetch.Urgent,
) (io.ReadCloser, error) {
	if err := p.deps.Grants.checkBlocked(name, d); err != nil {
		return nil, err
	}
	ref, err := upstream.ParseRef(name + "@" + d.String())
	desc, isGranted := p.deps.Grants.Granted(name, d)
	if err != nil || !isGranted {
		return nil, errdefs.ErrNotFound
	}
	if q, permit := p.findConsent(who, name, d); permit != nil {
		who = q.who
	}
	check := p.readCheck(ctx, who, ref, desc)
	check.Stored = p.ownRead(d).Stored // the mount service gets all of that file
	return p.deps.Transfers.OpenUrgent(ctx, d, desc.Size, want, check), nil
}
