package mirror

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/reputation"
)

const (
	// maxImages bounds the torrents by whose key the holders of one blob are looked for.
	maxImages = 4
	// holderSearchTimeout bounds that, and holderResponseTimeout the wait for one of them.
	holderSearchTimeout   = 20 * time.Second
	holderResponseTimeout = 5 * time.Second
)

// Images are the torrents of what somebody released or shares, by the digest of an image or of an
// index that it is in: those first that people speak of whom this user trusts.
func (h *HolderFinder) Images(roots ...digest.Digest) (images []metainfo.Infohash) {
	add := func(infohash string) {
		if ih, err := metainfo.ParseInfohash(infohash); err == nil && len(images) < maxImages && !slices.Contains(images, ih) {
			images = append(images, ih)
		}
	}
	for _, root := range roots {
		releases, err := h.deps.Index.ByDigest(root)
		if err != nil {
			h.log.Debug("who released an image is not known", "digest", root, "err", err)
		}
		for _, r := range releases {
			add(r.Infohash)
		}
		sharers, _, err := h.deps.Catalog.Shares.Of(string(root))
		if err != nil {
			h.log.Debug("who shares an image is not known", "digest", root, "err", err)
		}
		for _, s := range sharers {
			add(s.Infohash)
		}
	}
	return images
}

// Blob gets a document or another small blob whole, from anybody who has one of the images that it
// is in.
func (h *HolderFinder) Blob(ctx context.Context, d digest.Digest, images []metainfo.Infohash) ([]byte, error) {
	if h.deps.Net == nil || h.deps.Pause.Active() {
		return nil, ErrNoHolders
	}
	ctx, cancel := context.WithTimeout(ctx, holderSearchTimeout)
	defer cancel()
	var mu sync.Mutex
	var got []byte
	asked := map[peer.ID]bool{}
	ask := func(p peer.ID) {
		mu.Lock()
		again := asked[p]
		asked[p] = true
		mu.Unlock()
		if again {
			return
		}
		began := time.Now()
		asking, leave := context.WithTimeout(ctx, holderResponseTimeout)
		defer leave()
		b, err := h.deps.Net.Request(asking, p, peers.OpBlob, peers.Encode(peers.BlobRequest{Digest: d}))
		if err != nil {
			return
		}
		if d.Algorithm().FromBytes(b) != d {
			h.deps.Peers.Penalize(p, reputation.BadPiece)
			return
		}
		h.deps.Peers.Reward(p, int64(len(b)), time.Since(began))
		mu.Lock()
		defer mu.Unlock()
		got = b
		cancel()
	}
	var wg sync.WaitGroup
	for _, ih := range images {
		wg.Go(func() { h.deps.Peers.EachPeer(ctx, peers.InfohashKey(ih), ask, func() bool { return true }) })
	}
	wg.Wait()
	if got == nil {
		return nil, ErrNoHolders
	}
	return got, nil
}
