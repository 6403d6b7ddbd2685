package share

import (
	"context"
	"fmt"
	"io"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// maxParallelLayers limits the concurrent layer downloads for one image.
const maxParallelLayers = 4

// imageDownload downloads an upstream image through the Puller, from the same sources as a client's pull.
type imageDownload struct {
	sharer *Sharer
	who    access.Requester
	ref    upstream.Ref
	report func(api.Progress)
}

// read returns the content of the manifest, index or config d, and downloads it again if the stored copy is damaged.
// It is used as an image.Getter.
func (b *imageDownload) read(ctx context.Context, d image.Descriptor) ([]byte, error) {
	_ = b.sharer.deps.Blobs.Check(ctx, d.Digest) // the caller verifies the result
	c, err := b.sharer.deps.Puller.OpenUpstream(ctx, b.who, b.ref.Name(), d.Digest)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return io.ReadAll(io.LimitReader(c, image.MaxManifest+1))
}

// downloadAll downloads an image's missing blobs, if they all fit on disk. It makes all its blobs durable.
func (b *imageDownload) downloadAll(ctx context.Context, img *image.Image) error {
	wants := make([]blobs.Want, len(img.Blobs))
	for i, blob := range img.Blobs {
		wants[i] = blobs.Want{Digest: blob.Digest, Size: blob.Size}
	}
	unreserve, err := b.sharer.deps.Blobs.Reserve(ctx, wants)
	if err != nil {
		return err
	}
	unreserve() // each download makes its own reservation
	var done atomic.Int64
	total := img.Size()
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(maxParallelLayers)
	for _, blob := range img.Blobs {
		g.Go(func() error {
			err := b.downloadBlob(ctx, blob.Descriptor, func(n int64) {
				b.report(api.Progress{Step: "import", Item: b.ref.String(), Done: done.Add(n), Total: total})
			})
			if err != nil {
				return err
			}
			return b.sharer.deps.Blobs.Sync(blob.Digest)
		})
	}
	return g.Wait()
}

// save stores documents and their records, which a pull on a full node keeps only in memory.
func (b *imageDownload) save(ctx context.Context, documents ...image.Descriptor) error {
	for _, d := range documents {
		if err := b.sharer.deps.Content.FlushDocument(ctx, d.Digest); err != nil {
			return err
		}
		if err := b.sharer.deps.Pulled.RecordImage(b.ref.Name(), d, b.sharer.deps.Clock.Now()); err != nil {
			return err
		}
		if err := b.sharer.deps.Blobs.Sync(d.Digest); err != nil {
			return err
		}
	}
	return nil
}

// downloadBlob downloads blob d if it is missing, and reports each increment of bytes to the callback.
func (b *imageDownload) downloadBlob(ctx context.Context, d image.Descriptor, onProgress func(int64)) error {
	if err := b.sharer.deps.Layers.Restore(ctx, d.Digest); err != nil {
		return err
	}
	if b.sharer.deps.Puller.IsStored(d) && b.sharer.deps.Puller.MayRead(ctx, b.who, b.ref, d.Digest) {
		onProgress(d.Size)
		return nil
	}
	c, err := b.sharer.deps.Puller.OpenUpstream(ctx, b.who, b.ref.Name(), d.Digest)
	if err != nil {
		return fmt.Errorf("%s: %w", d.Digest, err)
	}
	defer c.Close()
	if err := transfers.AwaitContent(c, onProgress); err != nil {
		return fmt.Errorf("%s: %w", d.Digest, err)
	}
	if err := b.sharer.deps.Layers.Restore(ctx, d.Digest); err != nil { // c may be containerd's file
		return err
	}
	if err := b.sharer.deps.Content.FlushDocument(ctx, d.Digest); err != nil {
		return err
	}
	if b.sharer.deps.Puller.IsStored(d) {
		return nil
	}
	// The usual cause is a lack of space, which Reserve describes.
	release, err := b.sharer.deps.Blobs.Reserve(ctx, []blobs.Want{{Digest: d.Digest, Size: d.Size}})
	if err != nil {
		return err
	}
	release()
	return fmt.Errorf("%w: %s was fetched, but not saved", api.ErrBroken, d.Digest)
}
