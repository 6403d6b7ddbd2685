package seed

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// ErrMapMismatch means that a release's signed blob list differs from the blobs that the image's manifests reference.
var ErrMapMismatch = errors.New("its torrent map lists other blobs than the image has")

// ErrTorrentMismatch means that the torrents computed from an image's blobs differ from those that its release lists.
var ErrTorrentMismatch = errors.New("its bytes do not match the torrents of the release")

// ReadBlob reads a blob of at most limit bytes into memory, and verifies its digest to detect disk corruption. It
// also finds blobs in the overflow, and does not check who may read them.
func (s *Seeder) ReadBlob(d digest.Digest, limit int64) ([]byte, error) {
	return s.readVerified(s.deps.Blobs.Open, d, limit)
}

func (s *Seeder) readVerified(open opener, d digest.Digest, limit int64) ([]byte, error) {
	f, err := s.overflow.open(open, d)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	b, err := io.ReadAll(io.LimitReader(f, limit+1))
	if err != nil {
		return nil, err
	}
	if int64(len(b)) > limit {
		return nil, fmt.Errorf("blob %s is larger than %d bytes", d, limit)
	}
	if got := d.Algorithm().FromBytes(b); got != d {
		_ = s.deps.Blobs.Check(context.Background(), d) // quarantines the blob
		return nil, fmt.Errorf("blob %s is damaged on disk: its bytes are %s", d, got)
	}
	return b, nil
}

// ReadDocument reads the manifest, index or config d from the blob store. It is an image.Getter.
func (s *Seeder) ReadDocument(_ context.Context, d image.Descriptor) ([]byte, error) {
	return s.ReadBlob(d.Digest, image.MaxManifest)
}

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

// ImageSources returns the files of the image torrent that m describes, in order, for hashing.
func (s *Seeder) ImageSources(m image.TorrentMap) []metainfo.Source {
	return s.LayoutSources(imageOf(m))
}

// seededSources returns the files of the image torrent that m describes, for peers.
func (s *Seeder) seededSources(m image.TorrentMap) []metainfo.Source {
	return layoutSources(openFor(context.Background(), s.released, stranger), imageOf(m))
}

func imageOf(m image.TorrentMap) *image.Image {
	img := &image.Image{Root: RootOf(m)}
	for _, b := range m.Blobs {
		img.Blobs = append(img.Blobs, image.Blob{Descriptor: image.Descriptor{Digest: b.Digest, Size: b.Size}})
	}
	return img
}

// LayoutSources returns the files of img's torrent, which form an OCI layout, for hashing.
func (s *Seeder) LayoutSources(img *image.Image) []metainfo.Source {
	return layoutSources(s.deps.Blobs.Open, img)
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

// CountForeignLayers counts the non-distributable layers of a local image. Nodes never store these.
func (s *Seeder) CountForeignLayers(ctx context.Context, m image.TorrentMap) (int, error) {
	img, err := image.Walk(ctx, RootOf(m), s.DocumentsBehind(s.ReleaseGate(m.Blobs)))
	if err != nil {
		return 0, err
	}
	return len(img.Foreign), nil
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
func (s *Seeder) DeriveTorrents(
	ctx context.Context, img *image.Image, hasher *metainfo.ImageHasher, report func(done, total int64),
) (*DerivedTorrents, error) {
	if hasher == nil {
		var err error
		if hasher, err = metainfo.NewImageHasher(image.LayoutName(img.Root.Digest), s.LayoutSources(img)); err != nil {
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
			ih, err := s.layerTorrent(gctx, b.Digest, b.Size)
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
func (s *Seeder) KnownLayer(d digest.Digest) (store.Torrent, error) {
	t, err := s.deps.Store.TorrentOf(store.LayerTorrent, d)
	if err == nil {
		err = metainfo.CheckLayerInfo(t.Info, d.Encoded(), t.Size)
	}
	return t, err
}

// layerTorrent returns the infohash of a blob's torrent, which it computes
// unless the store has it. An empty blob has none.
func (s *Seeder) layerTorrent(ctx context.Context, d digest.Digest, size int64) (string, error) {
	if size == 0 {
		return "", nil
	}
	if t, err := s.KnownLayer(d); err == nil {
		return t.Infohash, nil
	}
	f, err := s.deps.Blobs.Open(d)
	if err != nil {
		return "", err
	}
	defer f.Close()
	info, ih, err := metainfo.BuildLayer(ctx, d.Encoded(), size, f, s.hashes.get(d))
	if err != nil {
		return "", err
	}
	return ih.String(), s.deps.Store.PutTorrent(store.Torrent{
		Infohash: ih.String(),
		Kind:     store.LayerTorrent,
		Digest:   d,
		Size:     size,
		Info:     info,
	})
}

// RecordTorrent stores the image torrent. This does not yet allow the image to be served.
func (s *Seeder) RecordTorrent(d *DerivedTorrents) error {
	err := s.deps.Store.PutTorrent(store.Torrent{
		Infohash: d.Infohash.String(), Kind: store.ImageTorrent,
		Digest: d.Map.Image.Digest, Size: d.Map.Size, Info: d.Info,
	})
	if err != nil {
		return fmt.Errorf("recording the image torrent: %w", err)
	}
	return nil
}

// RecordOf returns the database record of the image that m describes, as stored now. mapDigest is m's digest.
func (s *Seeder) RecordOf(m image.TorrentMap, mapDigest digest.Digest) store.Held {
	return store.Held{Infohash: m.Infohash, Root: RootOf(m), Map: mapDigest, Size: m.Size, Added: s.deps.Clock.Now().UTC()}
}

// Register records a verified image as stored, in memory and in the database, and seeds it. m lists its blobs and
// torrents, which must be stored, and mapDigest is m's digest. If the database write fails, Register returns both the
// image and an error, and the image stays registered until the node restarts.
func (s *Seeder) Register(ctx context.Context, m image.TorrentMap, mapDigest digest.Digest) (*LocalImage, error) {
	hold := &LocalImage{Map: m, Record: s.RecordOf(m, mapDigest)}
	ih, err := metainfo.ParseInfohash(m.Infohash)
	if err != nil {
		return nil, err
	}
	part, partly := s.Inventory.Get(ih)
	s.Inventory.Add(ih, hold)
	s.UseLocal(ih)
	if s.deps.Swarm != nil {
		if err := s.Seed(ctx, hold); err != nil {
			s.log.Warn("cannot seed an image", "infohash", ih, "err", err)
		}
	}
	if err := s.SyncBlobs(m); err != nil {
		return hold, err
	}
	if err := s.deps.Store.PutHeld(hold.Record); err != nil {
		return hold, fmt.Errorf("recording the image: %w", err)
	}
	if partly && part.Subset != nil {
		if err := s.DeleteRecord(part); err != nil { // a leftover record is ignored at startup
			s.log.Debug("cannot delete the record of a partially stored image", "infohash", ih, "err", err)
		}
	}
	s.clearRemoved(m.Infohash)
	return hold, nil
}

// RegisterSigned records the image of a newly signed release as stored, and seeds it. It only logs errors, because the
// release cannot be undone.
func (s *Seeder) RegisterSigned(ctx context.Context, m image.TorrentMap, mapDigest digest.Digest) {
	if _, err := s.Register(ctx, m, mapDigest); err != nil {
		s.log.Warn("your release will be recorded only at the next start", "infohash", m.Infohash, "err", err)
	}
}

// Seed starts seeding a local image's torrent to ordinary BitTorrent clients. Dockchain nodes do not need this: they
// request single layers, which ResolveTorrent finds on demand.
func (s *Seeder) Seed(ctx context.Context, hold *LocalImage) error {
	if hold.Subset != nil {
		return nil // only nodes ask for single layers
	}
	t, err := s.deps.Store.Torrent(hold.Record.Infohash)
	if err != nil {
		return err
	}
	return s.deps.Swarm.Seed(ctx, t.Info, s.seededSources(hold.Map))
}

// PutBytes stores a small document and returns its digest.
func (s *Seeder) PutBytes(ctx context.Context, b []byte) (digest.Digest, error) {
	d := digest.FromBytes(b)
	return d, errdefs.SpaceError(s.deps.Blobs.Put(ctx, d, int64(len(b)), bytes.NewReader(b)))
}

// SyncBlobs makes an image's blobs durable. Some of them may be stored only because a pull has just cached them.
func (s *Seeder) SyncBlobs(m image.TorrentMap) error {
	all := make([]digest.Digest, len(m.Blobs))
	for i, b := range m.Blobs {
		all[i] = b.Digest
	}
	return errdefs.SpaceError(s.deps.Blobs.Sync(all...))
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
func (s *Seeder) StoreTorrents(
	ctx context.Context, lease *blobs.Lease, img *image.Image, report func(transfers.Progress),
) (*DerivedTorrents, digest.Digest, error) {
	d, err := s.DeriveTorrents(ctx, img, nil, func(done, total int64) {
		report(transfers.Progress{Step: "hash", Item: img.Root.Digest.String(), Done: done, Total: total})
	})
	if err != nil {
		return nil, "", fmt.Errorf("deriving torrents: %w", err)
	}
	if err := s.SyncBlobs(d.Map); err != nil {
		return nil, "", err
	}
	lease.Add(digest.FromBytes(d.MapBytes))
	mapDigest, err := s.PutBytes(ctx, d.MapBytes)
	if err != nil {
		return nil, "", fmt.Errorf("storing the torrent map: %w", err)
	}
	return d, mapDigest, errdefs.SpaceError(s.RecordTorrent(d))
}
