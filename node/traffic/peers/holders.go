package peers

import (
	"context"
	"slices"
	"sync"

	"github.com/libp2p/go-libp2p/core/peer"
)

// Holders is the growing set of peers that have an image. It is safe for concurrent use.
type Holders struct {
	mu          sync.Mutex
	known       []peer.ID
	subscribers map[chan struct{}]struct{}
}

// NewHolders returns an empty set.
func NewHolders() *Holders { return &Holders{subscribers: map[chan struct{}]struct{}{}} }

// Add adds p to the set and notifies subscribers, unless p is already present.
func (h *Holders) Add(p peer.ID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if slices.Contains(h.known, p) {
		return
	}
	h.known = append(h.known, p)
	for f := range h.subscribers {
		select {
		case f <- struct{}{}:
		default:
		}
	}
}

// List returns a copy of the set, in insertion order.
func (h *Holders) List() []peer.ID {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.known)
}

// Subscribe returns a channel that receives a value when the set grows.
func (h *Holders) Subscribe() (grown <-chan struct{}, cancel func()) {
	f := make(chan struct{}, 1)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.subscribers[f] = struct{}{}
	return f, func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		delete(h.subscribers, f)
	}
}

// Feed returns a channel that yields the ID of each peer in the set once, including peers added later, and a function
// that stops it.
func (h *Holders) Feed(ctx context.Context) (<-chan string, func()) {
	ctx, stop := context.WithCancel(ctx)
	grown, unfollow := h.Subscribe()
	out := make(chan string)
	go func() {
		defer close(out)
		defer unfollow()
		for sent := 0; ; {
			for _, p := range h.List()[sent:] {
				select {
				case out <- p.String():
					sent++
				case <-ctx.Done():
					return
				}
			}
			select {
			case <-grown:
			case <-ctx.Done():
				return
			}
		}
	}()
	return out, stop
}
