package attachments

import (
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/docfetch"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/reputation"
)

const (
	lookupTimeout  = 3 * time.Second // timeout for one DHT operation
	requestTimeout = 3 * time.Second // how long to wait for one peer's response
	maxHolders     = 16              // maximum number of peers found in the DHT to ask for an attachment
	maxConnected   = 16              // maximum number of connected peers to ask for an attachment
)

// ErrNoHolder means that no peer sent the attachment.
var ErrNoHolder = docfetch.ErrNoHolder

// Holders fetches attachments from the peers that may have them. Each Holders looks up such peers in the DHT at most
// once.
type Holders struct {
	store *Store
	key   []byte

	lookupOnce sync.Once
	found      []peer.ID

	mu   sync.Mutex
	last peer.ID // the peer that sent the last fetched attachment; it is asked first
}

// Holders returns a fetcher that downloads attachments from connected peers and from the peers that announce key in
// the DHT.
func (s *Store) Holders(key []byte) *Holders { return &Holders{store: s, key: key} }

// Announce advertises this node as a provider of key in the DHT until the node stops.
func (s *Store) Announce(ctx context.Context, key []byte) {
	if net := s.deps.Net; net != nil {
		ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
		defer cancel()
		_ = net.Provide(ctx, key) // the network retries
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

// Fetch returns the attachment d without storing it. It asks the previous sender, then connected peers, then DHT
// providers. As a last resort it asks again with the "insist" flag, which overrides the limit on how often the
// author's node serves the attachment.
func (h *Holders) Fetch(ctx context.Context, d digest.Digest) ([]byte, error) {
	if h.store.deps.Net == nil {
		return nil, errdefs.ErrOffline
	}
	if h.store.deps.Pause.Active() {
		return nil, errdefs.ErrPaused
	}
	if !strings.HasPrefix(d.String(), "sha256:") {
		return nil, ErrNoHolder // stores use no other algorithm
	}
	h.mu.Lock()
	last := h.last
	h.mu.Unlock()
	if last != "" {
		if b := h.request(ctx, []peer.ID{last}, request{Digest: d}); b != nil {
			return b, nil
		}
	}
	near := shuffled(h.store.deps.Net.Connected(), maxConnected)
	if b := h.request(ctx, near, request{Digest: d}); b != nil {
		return b, nil
	}
	holders := shuffled(h.lookup(ctx), maxHolders)
	far := slices.DeleteFunc(slices.Clone(holders), func(p peer.ID) bool { return slices.Contains(near, p) })
	if b := h.request(ctx, far, request{Digest: d}); b != nil {
		return b, nil
	}
	if b := h.request(ctx, append(far, near...), request{Digest: d, Insist: true}); b != nil {
		return b, nil
	}
	return nil, ErrNoHolder
}

// request asks the candidates in turn for the attachment that q names, and remembers which one sent it. It returns nil
// if none does.
func (h *Holders) request(ctx context.Context, candidates []peer.ID, q request) []byte {
	doc, err := docfetch.New(h.store.deps.Net, h.store.deps.Peers).Hedged(ctx, candidates, docfetch.Request{
		Op:      h.store.cfg.Kind,
		Body:    peers.Encode(q),
		Digest:  q.Digest,
		Timeout: requestTimeout,
		Penalty: reputation.BadPiece,
	})
	if err != nil {
		return nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.last = doc.Peer
	return doc.Data
}
