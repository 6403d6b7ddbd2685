package seeders

import (
	"context"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/traffic/docfetch"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/reputation"
)

const (
	// maxImages limits the image torrents whose peers are searched for one blob.
	maxImages = 4
	// holderSearchTimeout limits the search for peers that have a blob. holderResponseTimeout limits each request.
	holderSearchTimeout   = 20 * time.Second
	holderResponseTimeout = 5 * time.Second
)

// Images returns the infohashes of up to maxImages published or shared images whose manifest or index digest is in
// roots. Among images shared from other registries, those of trusted authors come first. Authors whom the user has not
// named count only if withStrangers is set.
func (h *Finder) Images(withStrangers bool, roots ...digest.Digest) (images []metainfo.Infohash) {
	add := func(infohash string) {
		if ih, err := metainfo.ParseInfohash(infohash); err == nil && len(images) < maxImages && !slices.Contains(images, ih) {
			images = append(images, ih)
		}
	}
	confined := h.deps.Catalog.Claims().Confined()
	for _, root := range roots {
		releases, err := h.deps.Index.ByDigest(root)
		if err != nil {
			h.log.Debug("cannot look up an image's releases", "digest", root, "err", err)
		}
		for _, r := range releases {
			if !confined[r.Author] && (withStrangers || h.deps.Catalog.IsTrusted(r.Author)) {
				add(r.Infohash)
			}
		}
		sharers, _, err := h.deps.Catalog.Shares.Of(string(root))
		if err != nil {
			h.log.Debug("cannot look up an image's sharers", "digest", root, "err", err)
		}
		for _, s := range sharers {
			if withStrangers || s.Trusted {
				add(s.Infohash)
			}
		}
	}
	return images
}

// Blob fetches the small blob d from any peer that seeds one of images, the torrents of the images that contain d. The
// only error is [ErrNoHolders].
func (h *Finder) Blob(ctx context.Context, d digest.Digest, images []metainfo.Infohash) ([]byte, error) {
	if h.deps.Pause.Active() {
		return nil, ErrNoHolders
	}
	ctx, cancel := context.WithTimeout(ctx, holderSearchTimeout)
	defer cancel()
	var keys [][]byte
	for _, ih := range images {
		keys = append(keys, peers.InfohashKey(ih))
	}
	req := docfetch.Request{
		Op:      peers.OpBlob,
		Body:    peers.Encode(peers.BlobRequest{Digest: d}),
		Digest:  d,
		Timeout: holderResponseTimeout,
		Penalty: reputation.BadPiece,
		Reward:  true,
	}
	doc, err := docfetch.New(h.deps.Net, h.deps.Peers).Search(ctx, req, docfetch.Once, keys...)
	if err != nil {
		return nil, ErrNoHolders
	}
	return doc.Data, nil
}
