package attachments

import (
	"context"
	"iter"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/docfetch"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/reputation"
)

const (
	lookupTimeout  = 3 * time.Second // timeout for one DHT operation
	requestTimeout = 3 * time.Second // how long to wait for one peer's response
	maxHolders     = 16              // maximum number of peers found in the DHT to ask for an attachment
	maxConnected   = 16              // maximum number of connected peers to ask for an attachment
)

// Holders fetches attachments from the peers that may have them. Each Holders looks up such peers in the DHT at most
// once.
type Holders struct {
	store *Store
	key   []byte

	lookupOnce sync.Once
	found      *peers.Holders // the providers that have answered a ping
	lookupDone chan struct{}

	mu   sync.Mutex
	last peer.ID // the peer that sent the last fetched attachment; it is asked first
}

// Holders returns a fetcher that downloads attachments from connected peers and from the peers that announce key in
// the DHT.
func (s *Store) Holders(key []byte) *Holders {
	return &Holders{store: s, key: key, found: peers.NewHolders(), lookupDone: make(chan struct{})}
}

// Announce advertises this node as a provider of key in the DHT until the node stops.
func (s *Store) Announce(ctx context.Context, key []byte) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	_ = s.deps.Net.Provide(ctx, key) // the network retries
}

// lookup pings the providers in parallel, and adds those that respond to h.found.
func (h *Holders) lookup(ctx context.Context) {
	defer close(h.lookupDone)
	var pings sync.WaitGroup
	defer pings.Wait()
	search, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	for info := range h.store.deps.Net.FindProviders(search, h.key, maxHolders) {
		pings.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, requestTimeout)
			defer cancel()
			if h.store.deps.Peers.Ping(ctx, info.ID) == nil {
				h.found.Add(info.ID)
			}
		})
	}
}

// candidates yields the peers in near, then the providers found so far. The lookup starts only when near is used up.
// It outlives ctx by a few seconds, because later fetches share it.
func (h *Holders) candidates(ctx context.Context, near []peer.ID) iter.Seq[peer.ID] {
	return func(yield func(peer.ID) bool) {
		for _, p := range near {
			if !yield(p) {
				return
			}
		}
		h.lookupOnce.Do(func() { go h.lookup(context.WithoutCancel(ctx)) })
		slices.Values(h.found.List())(yield)
	}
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
	if !h.store.deps.Net.IsOnline() {
		return nil, api.ErrOffline
	}
	if h.store.deps.Pause.Active() {
		return nil, api.ErrPaused
	}
	if !strings.HasPrefix(d.String(), "sha256:") {
		return nil, docfetch.ErrNoHolder // stores use no other algorithm
	}
	near := shuffled(h.store.deps.Net.Connected(), maxConnected)
	h.mu.Lock()
	if h.last != "" {
		near = slices.Insert(near, 0, h.last)
	}
	h.mu.Unlock()
	changed, unsubscribe := h.found.Subscribe()
	defer unsubscribe()
	hedge := peers.Hedge{
		Candidates: h.candidates(ctx, near),
		Changed:    changed,
		Complete:   h.lookupDone,
		Delay:      peers.HedgeDelay,
	}
	if b := h.request(ctx, hedge, request{Digest: d}); b != nil {
		return b, nil
	}
	hedge.Candidates = slices.Values(append(h.found.List(), near...))
	if b := h.request(ctx, hedge, request{Digest: d, Insist: true}); b != nil {
		return b, nil
	}
	return nil, docfetch.ErrNoHolder
}

// request asks the candidates in turn for the attachment that q names, and remembers which one sent it. It returns nil
// if none does.
func (h *Holders) request(ctx context.Context, hedge peers.Hedge, q request) []byte {
	req := docfetch.Request{
		Op:      h.store.cfg.Kind,
		Body:    peers.Encode(q),
		Digest:  q.Digest,
		Timeout: requestTimeout,
		Penalty: reputation.BadPiece,
	}
	doc, err := peers.First(ctx, hedge, func(ctx context.Context, p peer.ID) (docfetch.Document, error) {
		return docfetch.New(h.store.deps.Net, h.store.deps.Peers).From(ctx, p, req)
	})
	if err != nil {
		return nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.last = doc.Peer
	return doc.Data
}
