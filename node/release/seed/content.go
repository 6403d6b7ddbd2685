package seed

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"runtime"
	"slices"
	"sync/atomic"

	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// ContentDeps are the dependencies of [Content].
type ContentDeps struct {
	Store *store.Store
	Blobs *blobs.Store
}

// Content reads and writes the blobs of images, and derives their torrents.
type Content struct {
	deps     ContentDeps
	log      *slog.Logger
	overflow *overflow
	hashes   hashCache
}

// NewContent returns a Content, which hashes the pieces of the blobs that deps.Blobs writes from now on.
func NewContent(deps ContentDeps, log *slog.Logger) *Content {
	c := &Content{
		deps:     deps,
		log:      log,
		overflow: newOverflow(maxOverflowBytes),
		hashes:   hashCache{maxBytes: maxHashCacheBytes},
	}
	deps.Blobs.HashBy(&c.hashes)
	return c
}

// ReadBlob reads a blob of at most limit bytes into memory, and verifies its digest to detect disk corruption. It
// also finds blobs in the overflow, and does not check who may read them.
func (c *Content) ReadBlob(d digest.Digest, limit int64) ([]byte, error) {
	return c.readVerified(c.deps.Blobs.Open, d, limit)
}

func (c *Content) readVerified(open opener, d digest.Digest, limit int64) ([]byte, error) {
	f, err := c.overflow.open(open, d)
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
		_ = c.deps.Blobs.Check(context.Background(), d) // quarantines the blob
		return nil, fmt.Errorf("blob %s is damaged on disk: its bytes are %s", d, got)
	}
	return b, nil
}

// ReadDocument reads the manifest, index or config d from the blob store. It is an image.Getter.
func (c *Content) ReadDocument(_ context.Context, d image.Descriptor) ([]byte, error) {
	return c.ReadBlob(d.Digest, image.MaxManifest)
}

// ReadMap reads blob d and parses it as a torrent map, the list of an image's blobs and their torrents.
func (c *Content) ReadMap(d digest.Digest) (image.TorrentMap, error) {
	b, err := c.ReadBlob(d, image.MaxManifest)
	if err != nil {
		return image.TorrentMap{}, err
	}
	return image.ParseTorrentMap(b)
}

// ReadBehind is like [Content.ReadBlob], but reads a stored blob only if gate lets who read it.
func (c *Content) ReadBehind(
	ctx context.Context, gate *access.Gate, who access.Requester, d digest.Digest, limit int64,
) ([]byte, error) {
	return c.readVerified(openFor(ctx, gate, who), d, limit)
}

// DocumentsBehind returns a getter of the manifests and configs that gate lets this node read.
func (c *Content) DocumentsBehind(gate *access.Gate) image.Getter {
	return func(ctx context.Context, d image.Descriptor) ([]byte, error) {
		return c.ReadBehind(ctx, gate, self, d.Digest, image.MaxManifest)
	}
}

// ReadLocalImage returns the stored image that the database record rec describes, and its infohash. It fails if the
// image's blob list or any of its blobs is missing.
func (c *Content) ReadLocalImage(rec store.Held) (*LocalImage, metainfo.Infohash, error) {
	ih, err := metainfo.ParseInfohash(rec.Infohash)
	if err != nil {
		return nil, ih, err
	}
	m, err := c.ReadMap(rec.Map)
	if err != nil {
		return nil, ih, fmt.Errorf("reading its torrent map: %w", err)
	}
	return &LocalImage{Record: rec, Map: m}, ih, c.CheckBlobsExist(m.Blobs)
}

// CheckBlobsExist returns an error unless all blobs are stored and have the expected size.
func (c *Content) CheckBlobsExist(blobs []image.TorrentBlob) error {
	for _, b := range blobs {
		size, err := c.deps.Blobs.Stat(b.Digest)
		if err != nil {
			return fmt.Errorf("looking for blob %s: %w", b.Digest, err)
		}
		if size != b.Size {
			return fmt.Errorf("blob %s has %d bytes instead of %d", b.Digest, size, b.Size)
		}
	}
	return nil
}

// CheckIndexContains returns an error unless the locally stored index lists manifest d.
func (c *Content) CheckIndexContains(index, d digest.Digest) error {
	b, err := c.ReadBlob(index, image.MaxManifest)
	if err != nil {
		return err
	}
	doc, err := image.Parse("", b)
	if err == nil && !slices.ContainsFunc(doc.Manifests, func(m image.Descriptor) bool { return m.Digest == d }) {
		err = fmt.Errorf("%s is not in it", d)
	}
	return err
}

// CheckLocal verifies the digests of the stored blobs in all, and quarantines damaged ones. It reports whether any was
// damaged.
func (c *Content) CheckLocal(ctx context.Context, all []image.TorrentBlob, report func(api.Progress)) bool {
	var damaged atomic.Bool
	var g errgroup.Group
	g.SetLimit(runtime.GOMAXPROCS(0))
	for _, b := range all {
		g.Go(func() error {
			switch err := c.deps.Blobs.CheckCached(ctx, b.Digest, checkProgress(b, report)); {
			case errors.Is(err, blobs.ErrDigestMismatch):
				damaged.Store(true)
			case !errors.Is(err, api.ErrNoBlob):
				return err
			}
			return nil
		})
	}
	if err := g.Wait(); err != nil && ctx.Err() == nil {
		c.log.Warn("cannot check a blob", "err", err)
	}
	return damaged.Load()
}

// ImageSources returns the files of the image torrent that m describes, in order, for hashing.
func (c *Content) ImageSources(m image.TorrentMap) []metainfo.Source {
	return c.LayoutSources(imageOf(m))
}

// LayoutSources returns the files of img's torrent, which form an OCI layout, for hashing.
func (c *Content) LayoutSources(img *image.Image) []metainfo.Source {
	return layoutSources(c.deps.Blobs.Open, img)
}

// PutBytes stores a small document and returns its digest.
func (c *Content) PutBytes(ctx context.Context, b []byte) (digest.Digest, error) {
	d := digest.FromBytes(b)
	return d, api.SpaceError(c.deps.Blobs.Put(ctx, d, int64(len(b)), bytes.NewReader(b)))
}

// SyncBlobs makes an image's blobs durable. Some of them may be stored only because a pull has just cached them.
func (c *Content) SyncBlobs(m image.TorrentMap) error {
	all := make([]digest.Digest, len(m.Blobs))
	for i, b := range m.Blobs {
		all[i] = b.Digest
	}
	return api.SpaceError(c.deps.Blobs.Sync(all...))
}
