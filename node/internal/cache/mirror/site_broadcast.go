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
	return askEach(to, func(p peer.ID) ([]byte, error) { return s.deps.Net.Request(ctx, p, op, question) })
}

// askEach calls ask for all peers at once, and returns the results of the calls that succeed.
func askEach[T any](to []peer.ID, ask func(peer.ID) (T, error)) map[peer.ID]T {
	var wg sync.WaitGroup
	var mu sync.Mutex
	answers := map[peer.ID]T{}
	for _, p := range to {
		wg.Go(func() {
			if a, err := ask(p); err == nil {
				mu.Lock()
				defer mu.Unlock()
				answers[p] = a
			}
		})
	}
	wg.Wait()
	return answers
}
