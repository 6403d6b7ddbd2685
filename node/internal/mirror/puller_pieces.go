package mirror

import (
	"context"
	"os"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/access"
)

// OpenForMember opens the cached blob d, whose pieces member has requested.
func (p *Puller) OpenForMember(ctx context.Context, member peer.ID, d digest.Digest) (*os.File, error) {
	if !p.MayServeMember(member, d) {
		return nil, access.ErrWithheld
	}
	return p.deps.Site.openStored(ctx, peerRequest{peer: member, digest: d})
}
