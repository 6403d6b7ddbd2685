package seed

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// A Picker selects the platform manifest to download from an image. A nil Picker selects all platforms.
type Picker func(ctx context.Context, root image.Descriptor, get image.Getter) (digest.Digest, error)

// PickPlatform returns a Picker for platform, or nil (all platforms) if platform is empty. For an artifact that has no
// platform, the Picker returns the root, which stands for all of it.
func PickPlatform(platform string) (Picker, error) {
	platform = typed.Word(platform)
	if platform == "" {
		return nil, nil
	}
	p, err := image.ParsePlatform(platform)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	return func(ctx context.Context, root image.Descriptor, get image.Getter) (digest.Digest, error) {
		d, err := image.Select(ctx, root, p, get)
		if errors.Is(err, image.ErrPlatformless) {
			return root.Digest, nil
		}
		return d.Digest, err
	}, nil
}

// PickManifest returns a Picker that selects the manifest d.
func PickManifest(d digest.Digest) Picker {
	return func(context.Context, image.Descriptor, image.Getter) (digest.Digest, error) { return d, nil }
}

// A Selection is the platform manifest chosen for download. A nil Selection means the whole image.
type Selection struct {
	manifest  digest.Digest
	platforms []PlatformManifest
}

// NewSelection returns the Selection of manifest. platforms describes every platform of the image.
func NewSelection(manifest digest.Digest, platforms []PlatformManifest) *Selection {
	return &Selection{manifest, platforms}
}

// Filter returns m with only the blobs that the selected platform needs.
func (p *Selection) Filter(m image.TorrentMap) image.TorrentMap {
	if p != nil {
		m.Blobs = filterBlobs(m, p.platforms, []digest.Digest{p.manifest})
	}
	return m
}

// SelectPlatform applies pick to an image whose manifests are local. It returns nil if the whole image is needed.
func (li *LocalImages) SelectPlatform(
	ctx context.Context, root image.Descriptor, m image.TorrentMap, pick Picker,
) (*Selection, error) {
	if pick == nil {
		return nil, nil
	}
	get := li.deps.Content.DocumentsBehind(li.deps.Gates.ReleaseGate(m.Blobs))
	d, err := pick(ctx, root, get)
	if err != nil {
		return nil, err
	}
	all, err := PlatformManifests(ctx, root, get)
	if err != nil {
		return nil, err
	}
	p := NewSelection(d, all)
	if !slices.ContainsFunc(all, func(b PlatformManifest) bool { return b.Manifest == d }) ||
		len(p.Filter(m).Blobs) == len(m.Blobs) {
		return nil, nil
	}
	return p, nil
}

// SelectLocal returns the partially stored image ih, if it includes the platform that pick selects. r is the
// image's release, and root its index.
func (li *LocalImages) SelectLocal(
	ctx context.Context, r *ledger.Release, root image.Descriptor, ih metainfo.Infohash, pick Picker,
) (*LocalImage, bool) {
	if hold, ok := li.deps.Inventory.Get(ih); pick == nil || !ok || hold.Map.Image.Digest != r.Image.Digest {
		return nil, false
	}
	d, err := pick(ctx, root, li.deps.Content.DocumentsBehind(li.deps.Gates.GateOf(r)))
	if err != nil {
		return nil, false
	}
	return li.localSubset(ctx, ih, d)
}

// RegisterSelection adds the downloaded platform p of an image to the inventory. The caller has verified the blobs'
// digests. RegisterSelection also checks their infohashes against m, because peers request layers by infohash. If all
// platforms are now stored, it returns nil and the caller must register the whole image. A wrong infohash is an
// [ErrTorrentMismatch].
func (li *LocalImages) RegisterSelection(
	ctx context.Context, m image.TorrentMap, mapDigest digest.Digest, p *Selection,
) (*LocalImage, error) {
	if p == nil || li.deps.Content.CheckBlobsExist(m.Blobs) == nil {
		return nil, nil
	}
	for _, b := range p.Filter(m).Blobs {
		ih, err := li.deps.Content.layerTorrent(ctx, b.Digest, b.Size)
		if err != nil {
			return nil, fmt.Errorf("verifying %s: %w", b.Digest, err)
		}
		if ih != b.Infohash {
			return nil, ErrTorrentMismatch
		}
	}
	return li.registerPlatform(m, mapDigest, p.platforms, p.manifest)
}
