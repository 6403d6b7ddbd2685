package mirror

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/peers"
)

// probeOffset is sent as seekRequest.Offset to say that the sender only wants to know whether the peer has a blob, and
// is not about to download it.
const probeOffset = -1

// NeighbourHas reports whether a neighbour has blob d or is downloading it.
func (s *Site) NeighbourHas(ctx context.Context, d digest.Digest) bool {
	neighbours := s.neighbours()
	ctx, cancel := context.WithTimeout(ctx, s.cfg.AnswerWithin)
	defer cancel()
	question := peers.Encode(seekRequest{Digest: d, Offset: probeOffset})
	answers := make(chan string, len(neighbours))
	for _, p := range neighbours {
		go func() { answers <- s.querySeek(ctx, p, question).State }()
	}
	for range neighbours {
		if a := <-answers; a == blobComplete || a == blobDownloading {
			return true
		}
	}
	return false
}
