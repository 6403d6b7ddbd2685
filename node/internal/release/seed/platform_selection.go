package images

import (
	"context"
	"fmt"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/typed"
)

// A picker selects the platform manifest to download from an image. A nil Picker selects all platforms.
type picker func(ctx context.Context, root image.Descriptor, get image.Getter) (digest.Digest, error)

// pickPlatform returns a Picker for platform, or nil (all platforms) if platform is empty.
func pickPlatform(platform string) (picker, error) {
	platform = typed.Word(platform)
	if platform == "" {
		return nil, nil
	}
	p, err := image.ParsePlatform(platform)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
	}
	return func(ctx context.Context, root image.Descriptor, get image.Getter) (digest.Digest, error) {
		d, err := image.Select(ctx, root, p, get)
		return d.Digest, err
	}, nil
}

// pickManifest returns a Picker that selects the manifest d.
func pickManifest(d digest.Digest) picker {
	return func(context.Context, image.Descriptor, image.Getter) (digest.Digest, error) { return d, nil }
}

// A selection is the platform manifest chosen for download. A nil Selection means the whole image.
type selection struct {
	manifest  digest.Digest
	platforms []platformManifest
}

// filter returns m with only the blobs that the selected platform needs.
func (p *selection) filter(m image.TorrentMap) image.TorrentMap {
	if p != nil {
		m.Blobs = filterBlobs(m, p.platforms, []digest.Digest{p.manifest})
	}
	return m
}

// selectPlatform applies pick to an image whose manifests are local. It returns nil if the whole image is needed.
func (s *Seeder) selectPlatform(
	ctx context.Context, root image.Descriptor, m image.TorrentMap, pick picker,
) (*selection, error) {
	if pick == nil {
		return nil, nil
	}
	get := s.documentsBehind(s.ReleaseGate(m.Blobs))
	d, err := pick(ctx, root, get)
	if err != nil {
		return nil, err
	}
	all, err := platformManifests(ctx, root, get)
	if err != nil {
		return nil, err
	}
	p := &selection{d, all}
	if !slices.ContainsFunc(all, func(b platformManifest) bool { return b.manifest == d }) ||
		len(p.filter(m).Blobs) == len(m.Blobs) {
		return nil, nil
	}
	return p, nil
}

// selectLocal returns the partially stored image ih, if it includes the platform that pick selects. r is the
// image's release, and root its index.
func (s *Seeder) selectLocal(
	ctx context.Context, r *ledger.Release, root image.Descriptor, ih metainfo.Infohash, pick picker,
) (*LocalImage, bool) {
	if hold, ok := s.Inventory.Get(ih); pick == nil || !ok || hold.Map.Image.Digest != r.Image.Digest {
		return nil, false
	}
	d, err := pick(ctx, root, s.documentsBehind(s.gateOf(r)))
	if err != nil {
		return nil, false
	}
	return s.localSubset(ctx, ih, d)
}

// registerSelection adds the downloaded platform p of an image to the inventory. The caller has verified the blobs'
// digests. registerSelection also checks their infohashes against m, because peers request layers by infohash. If all
// platforms are now stored, it returns nil and the caller must register the whole image. A wrong infohash is an
// [ErrTorrentMismatch].
func (s *Seeder) registerSelection(
	ctx context.Context, m image.TorrentMap, mapDigest digest.Digest, p *selection,
) (*LocalImage, error) {
	if p == nil || s.checkBlobsExist(m.Blobs) == nil {
		return nil, nil
	}
	for _, b := range p.filter(m).Blobs {
		ih, err := s.layerTorrent(ctx, b.Digest, b.Size)
		if err != nil {
			return nil, fmt.Errorf("verifying %s: %w", b.Digest, err)
		}
		if ih != b.Infohash {
			return nil, ErrTorrentMismatch
		}
	}
	return s.registerPlatform(m, mapDigest, p.platforms, p.manifest)
}
