package seed

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store"
)

// Readopt registers the image of the stored torrent map d again, after its records were lost. The map must follow from
// the stored blobs, because anybody can list a private layer. An image that is incomplete or differs is skipped.
func (s *Seeder) Readopt(ctx context.Context, d digest.Digest, m image.TorrentMap) error {
	if s.deps.LocalImages.IsRemoved(m.Infohash) || s.deps.Content.CheckBlobsExist(m.Blobs) != nil || s.hasRecords(m) {
		return nil
	}
	img, err := image.Walk(ctx, RootOf(m), s.deps.Content.ReadDocument)
	if err != nil || !SameBlobs(img, m) {
		return nil //nolint:nilerr // a fetch replaces a damaged manifest
	}
	derived, err := s.deps.Content.DeriveTorrents(ctx, img, nil, func(int64, int64) {})
	if err != nil || digest.FromBytes(derived.MapBytes) != d {
		return err
	}
	if err := s.deps.Content.RecordTorrent(derived); err != nil {
		return err
	}
	_, err = s.Register(ctx, m, d)
	return err
}

// hasRecords reports whether the image that m describes is registered, with all its torrents.
func (s *Seeder) hasRecords(m image.TorrentMap) bool {
	_, err := s.deps.Store.TorrentOf(store.ImageTorrent, m.Image.Digest)
	for _, b := range m.Blobs {
		if b.Size > 0 && err == nil {
			_, err = s.deps.Content.KnownLayer(b.Digest)
		}
	}
	return err == nil && s.deps.Inventory.HasComplete(m.Infohash)
}
