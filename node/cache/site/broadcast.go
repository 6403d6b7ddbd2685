package site

import (
	"context"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/traffic/peers"
)

// requestAll sends the same request to the given peers, and returns the responses that arrive in time.
func (s *Site) requestAll(ctx context.Context, to []peer.ID, op string, question []byte) map[peer.ID][]byte {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.AnswerWithin)
	defer cancel()
	return peers.AskEach(to, func(p peer.ID) ([]byte, error) { return s.deps.Net.Request(ctx, p, op, question) })
}
