package images

import (
	"context"
	"fmt"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// HandleBlob gives a small blob that an accepted release covers.
func (seeder *Seeder) HandleBlob(ctx context.Context, _ peer.ID, req []byte) ([]byte, error) {
	var q peers.BlobRequest
	if err := peers.DecodeStrict(req, &q); err != nil {
		return nil, err
	}
	if err := q.Digest.Validate(); err != nil {
		return nil, fmt.Errorf("%w: %w", errdefs.ErrMalformed, err)
	}
	if !seeder.MayServeBlob(ctx, q.Digest) {
		return nil, errdefs.ErrNotFound
	}
	return seeder.ReadBlob(q.Digest, peers.MaxDirectBlob)
}

// HandleInfo gives the info dictionary of a held image's torrent.
func (seeder *Seeder) HandleInfo(ctx context.Context, _ peer.ID, req []byte) ([]byte, error) {
	var q peers.InfoRequest
	if err := peers.DecodeStrict(req, &q); err != nil {
		return nil, err
	}
	ih, err := metainfo.ParseInfohash(q.Infohash)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errdefs.ErrMalformed, err)
	}
	if _, held := seeder.Inventory.Complete(ih); !held || !seeder.deps.Validator.MayServe(ctx, ih) {
		return nil, errdefs.ErrNotFound
	}
	t, err := seeder.deps.Store.Torrent(ih.String())
	if err != nil {
		return nil, err
	}
	return t.Info, nil
}

// ResolveTorrent finds the torrent a stream asks for: its info dictionary and
// where its bytes are. Only what an accepted release covers is found.
func (seeder *Seeder) ResolveTorrent(ih metainfo.Infohash) (info []byte, files []metainfo.Source, ok bool) {
	t, err := seeder.deps.Store.Torrent(ih.String())
	if err != nil {
		return nil, nil, false
	}
	ctx := context.Background()
	if d, isLayer := seeder.Inventory.LayerBlob(ih); isLayer && seeder.MayServeBlob(ctx, d) {
		size, err := seeder.deps.Blobs.Stat(d)
		if err != nil {
			return nil, nil, false
		}
		return t.Info, []metainfo.Source{seeder.blobSource(nil, d, size)}, true
	}
	if hold, isImage := seeder.Inventory.Complete(ih); isImage && seeder.deps.Validator.MayServe(ctx, ih) {
		return t.Info, seeder.ImageSources(hold.Map), true
	}
	return nil, nil, false
}
