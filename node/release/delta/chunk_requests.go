package delta

import (
	"context"
	"os"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/image/chunks"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/reputation"
)

const (
	// maxChunkPeers limits the peers that one attempt asks for a chunk list, and chunksTimeout the wait of an early
	// start. If a peer is silent for chunksHedgeDelay, the next one is asked too.
	maxChunkPeers    = 3
	chunksTimeout    = 10 * time.Second
	chunksHedgeDelay = 2 * time.Second
)

// chunkList returns the list of an uncompressed layer from an earlier fill or from a holder, or else nil. began is the
// start of the last attempt, so that an outage does not make copying look slow.
func (r *reuse) chunkList(ctx context.Context) (list chunks.List, began time.Time) {
	saved, _ := os.ReadFile(r.listPath()) // an empty list is invalid
	if list, err := chunks.Decode(saved, r.layer.Blob.Size); err == nil {
		return list, time.Now()
	}
	ctx, release := r.untilUrgent(ctx, chunksTimeout)
	defer release()
	request := func(ctx context.Context, p peer.ID) (chunks.List, error) {
		return r.updater.requestChunksFrom(ctx, p, r.layer.Blob)
	}
	err := r.run(ctx, func(ctx context.Context) (_ bool, err error) {
		began = time.Now()
		list, err = askPeers(ctx, r, r.nextPeers(), chunksHedgeDelay, request)
		return false, err
	})
	if err == nil {
		_ = os.WriteFile(r.listPath(), list.Encode(), 0o600) // on failure, a later fill asks again
	}
	return list, began
}

// requestChunksFrom requests the chunk list of b from p. A failed request is not penalized, because p may
// have no list, or be busy.
func (u *Updater) requestChunksFrom(ctx context.Context, p peer.ID, b image.TorrentBlob) (chunks.List, error) {
	answer, err := u.deps.Net.Request(ctx, p, peers.OpChunks, peers.Encode(peers.BlobRequest{Digest: b.Digest}))
	if err != nil {
		return nil, err
	}
	l, err := chunks.Decode(answer, b.Size)
	if err != nil {
		u.log.Debug("a peer sent an invalid chunk list", "peer", p, "digest", b.Digest, "err", err)
		u.deps.Reputation.Observe(peers.PeerSubject(p), reputation.BrokenPromise, 1)
		return nil, errRefused
	}
	return l, nil
}
