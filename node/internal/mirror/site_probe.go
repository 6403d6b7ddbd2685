package mirror

import (
	"context"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/peers"
)

// probeOffset is sent as seekRequest.Offset to say that the sender only wants to know whether the peer has a blob, and
// is not about to download it.
const probeOffset = -1

// NeighbourHas reports whether any neighbour, even a slow one, has all of blob d.
func (s *Site) NeighbourHas(ctx context.Context, d digest.Digest) bool {
	return s.anyInState(ctx, d, allNeighbours, blobComplete)
}

// anyInState reports whether a nearby node has blob d in one of the given states, such as blobComplete. scope says
// whether slow and unresponsive nodes are asked too.
func (s *Site) anyInState(ctx context.Context, d digest.Digest, scope neighbourScope, states ...string) bool {
	neighbours := s.neighbours(scope)
	ctx, cancel := context.WithTimeout(ctx, s.cfg.AnswerWithin)
	defer cancel()
	question := peers.Encode(seekRequest{Digest: d, Offset: probeOffset})
	answers := make(chan string, len(neighbours))
	for _, p := range neighbours {
		go func() { answers <- s.querySeek(ctx, p, question).State }()
	}
	for range neighbours {
		if slices.Contains(states, <-answers) {
			return true
		}
	}
	return false
}
