package peers

import (
	"encoding/json"
	"fmt"
	"sync"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/api"
)

// DecodeMessage decodes and validates a message. It ignores unknown fields, for compatibility between versions.
func DecodeMessage[M interface{ Validate() error }](b []byte) (M, error) {
	var m, zero M
	err := json.Unmarshal(b, &m)
	if err == nil {
		err = m.Validate()
	}
	if err != nil {
		return zero, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	return m, nil
}

// AskEach calls ask for all peers at once, and returns the results of the calls that succeed.
func AskEach[T any](to []peer.ID, ask func(peer.ID) (T, error)) map[peer.ID]T {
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
