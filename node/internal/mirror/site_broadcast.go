package mirror

import (
	"context"
	"sync"

	"github.com/libp2p/go-libp2p/core/peer"
)

// requestAll sends the same request to the given peers, and returns the responses that arrive in time.
func (s *Site) requestAll(ctx context.Context, to []peer.ID, op string, question []byte) map[peer.ID][]byte {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.AnswerWithin)
	defer cancel()
	var wg sync.WaitGroup
	var mu sync.Mutex
	answers := map[peer.ID][]byte{}
	for _, p := range to {
		wg.Go(func() {
			if b, err := s.deps.Net.Request(ctx, p, op, question); err == nil {
				mu.Lock()
				defer mu.Unlock()
				answers[p] = b
			}
		})
	}
	wg.Wait()
	return answers
}
