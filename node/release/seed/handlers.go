package seed

import (
	"context"
	"fmt"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// HandleBlob serves a small blob to a peer, if the blob belongs to a valid release.
func (s *Seeder) HandleBlob(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
	var q peers.BlobRequest
	if err := peers.DecodeStrict(req, &q); err != nil {
		return nil, err
	}
	if err := q.Digest.Validate(); err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	b, err := s.deps.Content.ReadBehind(ctx, s.deps.Gates.ServedGate(), stranger, q.Digest, peers.MaxDirectBlob)
	if api.IsNotFound(err) {
		return nil, api.ErrNotFound
	}
	if err == nil {
		s.RecordUpload(from, q.Digest)
	}
	return b, err
}

// HandleInfo serves the info dictionary of a local image's torrent to a peer.
func (s *Seeder) HandleInfo(ctx context.Context, _ peer.ID, req []byte) ([]byte, error) {
	var q peers.InfoRequest
	if err := peers.DecodeStrict(req, &q); err != nil {
		return nil, err
	}
	ih, err := metainfo.ParseInfohash(q.Infohash)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	if _, held := s.deps.Inventory.Complete(ih); !held || !s.deps.Validator.MayServe(ctx, ih) {
		return nil, api.ErrNotFound
	}
	t, err := s.deps.Store.Torrent(ih.String())
	if err != nil {
		return nil, err
	}
	return t.Info, nil
}

// ResolveTorrent returns the info dictionary and local files of a torrent that a peer requests. It finds only torrents
// that belong to a valid release.
func (s *Seeder) ResolveTorrent(ih metainfo.Infohash) (info []byte, files []metainfo.Source, ok bool) {
	t, err := s.deps.Store.Torrent(ih.String())
	if err != nil {
		return nil, nil, false
	}
	ctx := context.Background()
	if d, isLayer := s.deps.Inventory.LayerBlob(ih); isLayer && s.deps.Gates.ServedGate().Allows(ctx, stranger, "", d) {
		size, err := s.deps.Blobs.Stat(d)
		if err != nil {
			return nil, nil, false
		}
		return t.Info, []metainfo.Source{blobSource(openFor(ctx, s.deps.Gates.ServedGate(), stranger), nil, d, size)}, true
	}
	if hold, isImage := s.deps.Inventory.Complete(ih); isImage && s.deps.Validator.MayServe(ctx, ih) {
		return t.Info, s.seededSources(hold.Map), true
	}
	return nil, nil, false
}

// RecordUpload counts the sending of blob d as a use. to is "" if the receiver is not a node.
func (s *Seeder) RecordUpload(to peer.ID, d digest.Digest) {
	if s.deps.OnUpload != nil {
		s.deps.OnUpload(to, d)
	}
}

// OnUploading is [Seeder.RecordUpload] for the torrent of a layer or an image.
func (s *Seeder) OnUploading(to string, ih metainfo.Infohash) {
	id, _ := peer.Decode(to) // a standard client has none
	if d, ok := s.deps.Inventory.LayerBlob(ih); ok {
		s.RecordUpload(id, d)
	} else if hold, ok := s.deps.Inventory.Complete(ih); ok {
		s.RecordUpload(id, hold.Map.Image.Digest)
	}
}
