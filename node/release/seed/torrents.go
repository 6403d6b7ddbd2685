package seed

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// ErrMapMismatch means that a release's signed blob list differs from the blobs that the image's manifests reference.
var ErrMapMismatch = errors.New("its torrent map lists other blobs than the image has")

// ErrTorrentMismatch means that the torrents computed from an image's blobs differ from those that its release lists.
var ErrTorrentMismatch = errors.New("its bytes do not match the torrents of the release")

// blobSource describes blob d as a file inside a torrent, at the given path.
func blobSource(open opener, path []string, d digest.Digest, size int64) metainfo.Source {
	return metainfo.Source{Path: path, Size: size, Open: func() (io.ReaderAt, io.Closer, error) {
		f, err := open(d)
		if err != nil {
			return nil, nil, err
		}
		return f, f, nil
	}}
}

func imageOf(m image.TorrentMap) *image.Image {
	img := &image.Image{Root: RootOf(m)}
	for _, b := range m.Blobs {
		img.Blobs = append(img.Blobs, image.Blob{Descriptor: image.Descriptor{Digest: b.Digest, Size: b.Size}})
	}
	return img
}

func layoutSources(open opener, img *image.Image) []metainfo.Source {
	var files []metainfo.Source
	for _, f := range image.LayoutFiles(img) {
		if f.Digest == "" {
			files = append(files, metainfo.Source{Path: f.Path, Size: f.Size, Data: f.Data})
			continue
		}
		files = append(files, blobSource(open, f.Path, f.Digest, f.Size))
	}
	return files
}

// RootOf returns the descriptor of the root manifest or index in m.
func RootOf(m image.TorrentMap) image.Descriptor {
	return image.Descriptor{MediaType: m.Image.MediaType, Digest: m.Image.Digest, Size: m.Image.Size}
}

// DerivedTorrents holds the torrent metadata computed from an image's content.
type DerivedTorrents struct {
	Map      image.TorrentMap
	MapBytes []byte
	Infohash metainfo.Infohash
	Info     []byte // info dictionary of the image torrent
}

// DeriveTorrents computes the torrents of a complete local image, and stores the layer torrents for reuse. hasher has
// the hashes computed during the download, or is nil.
func (c *Content) DeriveTorrents(
	ctx context.Context, img *image.Image, hasher *metainfo.ImageHasher, report func(done, total int64),
) (*DerivedTorrents, error) {
	if hasher == nil {
		var err error
		if hasher, err = metainfo.NewImageHasher(image.LayoutName(img.Root.Digest), c.LayoutSources(img)); err != nil {
			return nil, err
		}
	}
	d := &DerivedTorrents{}
	layers := make(map[digest.Digest]string, len(img.Blobs))
	g, gctx := errgroup.WithContext(ctx)
	g.Go(func() (err error) {
		d.Info, d.Infohash, err = hasher.Finish(gctx, report)
		return err
	})
	g.Go(func() error {
		for _, b := range img.Blobs {
			ih, err := c.layerTorrent(gctx, b.Digest, b.Size)
			if err != nil {
				return fmt.Errorf("deriving the torrent of %s: %w", b.Digest, err)
			}
			layers[b.Digest] = ih
		}
		return nil
	})
	if err := g.Wait(); err != nil {
		return nil, err
	}
	var err error
	if d.Map, err = image.NewTorrentMap(img, d.Infohash.String(), layers); err != nil {
		return nil, err
	}
	d.MapBytes = d.Map.Encode()
	return d, nil
}

// KnownLayer returns the stored torrent of blob d. It fails if there is none, or if an older version stored it in
// another format.
func (c *Content) KnownLayer(d digest.Digest) (store.Torrent, error) {
	t, err := c.deps.Store.TorrentOf(store.LayerTorrent, d)
	if err == nil {
		err = metainfo.CheckLayerInfo(t.Info, d.Encoded(), t.Size)
	}
	return t, err
}

// layerTorrent returns the infohash of a blob's torrent, which it computes
// unless the store has it. An empty blob has none.
func (c *Content) layerTorrent(ctx context.Context, d digest.Digest, size int64) (string, error) {
	if size == 0 {
		return "", nil
	}
	if t, err := c.KnownLayer(d); err == nil {
		return t.Infohash, nil
	}
	f, err := c.deps.Blobs.Open(d)
	if err != nil {
		return "", err
	}
	defer f.Close()
	info, ih, err := metainfo.BuildLayer(ctx, d.Encoded(), size, f, c.hashes.get(d))
	if err != nil {
		return "", err
	}
	return ih.String(), c.deps.Store.PutTorrent(store.Torrent{
		Infohash: ih.String(),
		Kind:     store.LayerTorrent,
		Digest:   d,
		Size:     size,
		Info:     info,
	})
}

// RecordTorrent stores the image torrent. This does not yet allow the image to be served.
func (c *Content) RecordTorrent(d *DerivedTorrents) error {
	err := c.deps.Store.PutTorrent(store.Torrent{
		Infohash: d.Infohash.String(), Kind: store.ImageTorrent,
		Digest: d.Map.Image.Digest, Size: d.Map.Size, Info: d.Info,
	})
	if err != nil {
		return fmt.Errorf("recording the image torrent: %w", err)
	}
	return nil
}

// WantsOf returns an image's blobs in the form needed to reserve disk space.
func WantsOf(m image.TorrentMap) []blobs.Want {
	out := make([]blobs.Want, len(m.Blobs))
	for i, b := range m.Blobs {
		out[i] = blobs.Want{Digest: b.Digest, Size: b.Size}
	}
	return out
}

// StoreTorrents computes and stores the torrents of an image. It also returns the digest of the document that lists
// the image's blobs and their torrents.
func (c *Content) StoreTorrents(
	ctx context.Context, lease *blobs.Lease, img *image.Image, report func(api.Progress),
) (*DerivedTorrents, digest.Digest, error) {
	d, err := c.DeriveTorrents(ctx, img, nil, func(done, total int64) {
		report(api.Progress{Step: "hash", Item: img.Root.Digest.String(), Done: done, Total: total})
	})
	if err != nil {
		return nil, "", fmt.Errorf("deriving torrents: %w", err)
	}
	if err := c.SyncBlobs(d.Map); err != nil {
		return nil, "", err
	}
	lease.Add(digest.FromBytes(d.MapBytes))
	mapDigest, err := c.PutBytes(ctx, d.MapBytes)
	if err != nil {
		return nil, "", fmt.Errorf("storing the torrent map: %w", err)
	}
	return d, mapDigest, api.SpaceError(c.RecordTorrent(d))
}
