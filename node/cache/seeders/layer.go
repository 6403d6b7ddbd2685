package seeders

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/reputation"
)

// LayerTorrent describes a blob's torrent and the peers that seed it.
type LayerTorrent struct {
	Infohash metainfo.Infohash
	Info     []byte // info dictionary; nil if it must be fetched from peers
	Trusted  bool   // this node derived the torrent, or verified its content
	Peers    []peer.ID
}

// Layer searches for a layer's torrent and its seeders for at most budget. It checks the local store, connected peers
// and DHT providers, and skips the torrents in wrong, which had corrupt content. After the first response, it waits
// only briefly for slower peers.
func (h *Finder) Layer(ctx context.Context, want image.Descriptor, budget time.Duration, wrong []metainfo.Infohash) (LayerTorrent, error) {
	var f LayerTorrent
	if t, err := h.deps.Content.KnownLayer(want.Digest); err == nil && t.Size == want.Size {
		if ih, err := metainfo.ParseInfohash(t.Infohash); err == nil {
			f = LayerTorrent{Infohash: ih, Info: t.Info, Trusted: true}
		}
	}
	ctx, cancel := context.WithTimeout(ctx, budget)
	defer cancel()
	answers := make(chan LayerTorrent)
	var asking sync.WaitGroup
	asked := map[peer.ID]bool{h.deps.Net.ID(): true}
	ask := func(p peer.ID) {
		if asked[p] {
			return
		}
		asked[p] = true
		asking.Go(func() {
			ih, err := h.queryLayer(ctx, p, want)
			if err != nil || slices.Contains(wrong, ih) {
				return
			}
			select {
			case answers <- LayerTorrent{Infohash: ih, Peers: []peer.ID{p}}:
			case <-ctx.Done():
			}
		})
	}
	looked := make(chan struct{})
	go func() {
		defer close(looked)
		connected := h.deps.Net.Connected()
		for _, p := range connected[:min(len(connected), peers.MaxConnectedQueries)] {
			ask(p)
		}
		for info := range h.deps.Net.FindProviders(ctx, peers.BlobKey(want.Digest), peers.MaxProviders) {
			ask(info.ID)
		}
		asking.Wait()
	}()
	defer func() { cancel(); <-looked }()
	var enough <-chan time.Time
	for {
		select {
		case a := <-answers:
			if enough == nil {
				enough = time.After(h.deps.Transfers.PullConfig.SwarmBudget)
			}
			switch {
			case len(f.Peers) == 0 && !f.Trusted:
				f = a
			case f.Infohash == a.Infohash:
				f.Peers = append(f.Peers, a.Peers...)
			}
			if len(f.Peers) >= maxSources {
				return f, nil
			}
		case <-looked:
			return f, f.requirePeers()
		case <-enough:
			return f, f.requirePeers()
		case <-ctx.Done():
			return f, f.requirePeers()
		}
	}
}

// maxSources is the number of seeders at which the search for a layer stops.
const maxSources = 8

func (f LayerTorrent) requirePeers() error {
	if len(f.Peers) == 0 {
		return ErrNoHolders
	}
	return nil
}

// queryLayer asks a peer for the torrent of a blob.
func (h *Finder) queryLayer(ctx context.Context, p peer.ID, want image.Descriptor) (metainfo.Infohash, error) {
	b, err := h.deps.Net.Request(ctx, p, peers.OpLayer, peers.Encode(LayerRequest{Digest: want.Digest}))
	if err != nil {
		return metainfo.Infohash{}, err
	}
	ih, size, err := decodeLayerResponse(b)
	if err == nil && size != want.Size {
		err = fmt.Errorf("%w: wrong size for %s", api.ErrMalformed, want.Digest)
	}
	if err != nil {
		h.deps.Peers.Penalize(p, reputation.BrokenPromise)
	}
	return ih, err
}

func decodeLayerResponse(b []byte) (metainfo.Infohash, int64, error) {
	var a layerResponse
	if err := peers.DecodeStrict(b, &a); err != nil {
		return metainfo.Infohash{}, 0, err
	}
	ih, err := metainfo.ParseInfohash(a.Infohash)
	if err != nil || a.Size <= 0 || ih.String() != a.Infohash {
		return metainfo.Infohash{}, 0, fmt.Errorf("%w: invalid layer response", api.ErrMalformed)
	}
	return ih, a.Size, nil
}

// HandleLayer responds to a peer with the torrent of a blob that belongs to an accepted release. It withholds the root
// manifest of a partially stored image, because nodes query the root to count an image's complete copies.
func (h *Finder) HandleLayer(ctx context.Context, _ peer.ID, req []byte) ([]byte, error) {
	var q LayerRequest
	if err := peers.DecodeStrict(req, &q); err != nil {
		return nil, err
	}
	if err := image.CheckDigest(q.Digest); err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	if !h.deps.Gates.MayServeBlob(ctx, q.Digest) || h.deps.Inventory.IsPartialRoot(q.Digest) {
		return nil, api.ErrNotFound
	}
	t, err := h.deps.Content.KnownLayer(q.Digest)
	if err != nil {
		return nil, api.ErrNotFound
	}
	return peers.Encode(layerResponse{Infohash: t.Infohash, Size: t.Size}), nil
}

// layerResponse is the response to a LayerRequest. It identifies the blob's torrent.
type layerResponse struct {
	Infohash string `json:"infohash"`
	Size     int64  `json:"size"`
}

// LayerRequest asks for the torrent of a layer.
type LayerRequest struct {
	Digest digest.Digest `json:"digest"`
}
