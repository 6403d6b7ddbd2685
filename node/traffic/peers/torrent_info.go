package peers

import (
	"context"
	"fmt"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/reputation"
)

// RequestInfo asks a peer for the info dict of a torrent.
func (ps *Peers) RequestInfo(ctx context.Context, p peer.ID, ih metainfo.Infohash) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, QueryTimeout)
	defer cancel()
	info, err := ps.deps.Net.Request(ctx, p, OpInfo, Encode(InfoRequest{Infohash: ih.String()}))
	if err != nil {
		return nil, err
	}
	if metainfo.InfohashOf(info) != ih {
		ps.Penalize(p, reputation.BadPiece)
		return nil, fmt.Errorf("%w: an info dict of another torrent", api.ErrMalformed)
	}
	return info, nil
}
