package delta

import (
	"context"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/chunks"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/network/peers"
	"github.com/dockchains/dockchain/reputation"
)

const (
	// maxChunkPeers limits the peers asked for one chunk list, and chunksTimeout the total wait. If a peer is silent
	// for chunksHedgeDelay, the next one is asked too.
	maxChunkPeers    = 3
	chunksTimeout    = 10 * time.Second
	chunksHedgeDelay = 2 * time.Second
)

// requestChunks requests the chunk list of b from holders. It returns nil if none provides it.
func (u *Updater) requestChunks(ctx context.Context, b image.TorrentBlob, holders []peer.ID) chunks.List {
	ctx, cancel := context.WithTimeout(ctx, chunksTimeout)
	defer cancel()
	hedge := peers.Hedge{Candidates: slices.Values(holders[:min(len(holders), maxChunkPeers)]), Delay: chunksHedgeDelay}
	list, _ := peers.First(ctx, hedge, func(ctx context.Context, p peer.ID) (chunks.List, error) {
		return u.requestChunksFrom(ctx, p, b)
	})
	return list
}

// requestChunksFrom requests the chunk list of b from p. A failed request is not penalized, because older versions
// lack the operation.
func (u *Updater) requestChunksFrom(ctx context.Context, p peer.ID, b image.TorrentBlob) (chunks.List, error) {
	answer, err := u.deps.Net.Request(ctx, p, peers.OpChunks, peers.Encode(peers.BlobRequest{Digest: b.Digest}))
	if err != nil {
		return nil, err
	}
	l, err := chunks.Decode(answer, b.Size)
	if err != nil {
		u.log.Debug("a peer sent an invalid chunk list", "peer", p, "digest", b.Digest, "err", err)
		u.deps.Reputation.Observe(peers.PeerSubject(p), reputation.BrokenPromise, 1)
		return nil, err
	}
	return l, nil
}
