package attachments

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/reputation"
)

const (
	// lookupTimeout is how long holders are looked for, and requestTimeout how long one may take.
	lookupTimeout, requestTimeout = 3 * time.Second, 3 * time.Second
	// hedgeDelay is when the next peer is asked beside one that has not answered.
	hedgeDelay = 150 * time.Millisecond
	// maxHolders bounds those that are looked for, and maxConnected the other peers that are asked.
	maxHolders, maxConnected = 16, 16
)

// ErrNoHolder says that a paper was asked for in vain.
var ErrNoHolder = fmt.Errorf("%w: no node that can be reached has it now", errdefs.ErrNotFound)

// Holders are those who may have some papers. They are looked for once, and who gave the last paper is asked first.
type Holders struct {
	store *Store
	key   []byte

	lookupOnce sync.Once
	found      []peer.ID

	mu   sync.Mutex
	last peer.ID
}

// Holders are the nodes that announce a key in the DHT.
func (s *Store) Holders(key []byte) *Holders { return &Holders{store: s, key: key} }

// Announce says in the DHT that this node holds what a key stands for, until it stops.
func (s *Store) Announce(ctx context.Context, key []byte) {
	if net := s.deps.Net; net != nil {
		ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
		defer cancel()
		_ = net.Provide(ctx, key) // it is tried again by itself
	}
}

func (h *Holders) lookup(ctx context.Context) []peer.ID {
	h.lookupOnce.Do(func() {
		ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
		defer cancel()
		for info := range h.store.deps.Net.FindProviders(ctx, h.key, maxHolders) {
			h.found = append(h.found, info.ID)
		}
	})
	return h.found
}

func shuffled(all []peer.ID, most int) []peer.ID {
	all = slices.Clone(all)
	rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all[:min(len(all), most)]
}

// Fetch gets a paper from a peer, and does not keep it.
func (h *Holders) Fetch(ctx context.Context, d digest.Digest) ([]byte, error) {
	if h.store.deps.Net == nil {
		return nil, errdefs.ErrOffline
	}
	if h.store.deps.Pause.Active() {
		return nil, errdefs.ErrPaused
	}
	h.mu.Lock()
	last := h.last
	h.mu.Unlock()
	if last != "" {
		if b := h.requestHedged(ctx, []peer.ID{last}, request{Digest: d}); b != nil {
			return b, nil
		}
	}
	near := shuffled(h.store.deps.Net.Connected(), maxConnected)
	if b := h.requestHedged(ctx, near, request{Digest: d}); b != nil {
		return b, nil
	}
	holders := shuffled(h.lookup(ctx), maxHolders)
	far := slices.DeleteFunc(slices.Clone(holders), func(p peer.ID) bool { return slices.Contains(near, p) })
	if b := h.requestHedged(ctx, far, request{Digest: d}); b != nil {
		return b, nil
	}
	if b := h.requestHedged(ctx, append(far, near...), request{Digest: d, Insist: true}); b != nil {
		return b, nil
	}
	return nil, ErrNoHolder
}

// requestHedged asks one after the other, so that a paper comes once. One that hangs delays the next for a moment.
func (h *Holders) requestHedged(ctx context.Context, all []peer.ID, q request) []byte {
	var asking sync.WaitGroup
	defer asking.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers := make(chan []byte, len(all))
	for open := 0; open+len(all) > 0; {
		var next <-chan time.Time
		if len(all) > 0 {
			p := all[0]
			all, open, next = all[1:], open+1, time.After(hedgeDelay)
			asking.Go(func() { answers <- h.requestFrom(ctx, p, q) })
		}
		select {
		case b := <-answers:
			if open--; b != nil {
				return b
			}
		case <-next:
		}
	}
	return nil
}

func (h *Holders) requestFrom(ctx context.Context, p peer.ID, q request) []byte {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	b, err := h.store.deps.Net.Request(ctx, p, h.store.cfg.Kind, peers.Encode(q))
	if err != nil {
		return nil
	}
	if digest.FromBytes(b) != q.Digest {
		h.store.deps.Peers.Penalize(p, reputation.BadPiece)
		return nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.last = p
	return b
}
