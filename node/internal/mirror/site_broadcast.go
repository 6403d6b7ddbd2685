package mirror

import (
	"context"
	"sync"

	"github.com/libp2p/go-libp2p/core/peer"
)

// Broadcast sends the request question, of type op, to all neighbours and returns the responses that arrive in time.
// Neighbours are nodes on the local network, or nodes configured with the same site secret.
func (s *Site) Broadcast(ctx context.Context, op string, question []byte) (answers [][]byte) {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.AnswerWithin)
	defer cancel()
	var wg sync.WaitGroup
	var mu sync.Mutex
	ask := func(p peer.ID) {
		b, err := s.deps.Net.Request(ctx, p, op, question)
		if err != nil {
			return
		}
		mu.Lock()
		defer mu.Unlock()
		answers = append(answers, b)
	}
	for _, p := range s.neighbours(allNeighbours) {
		wg.Go(func() { ask(p) })
	}
	wg.Wait()
	return answers
}
