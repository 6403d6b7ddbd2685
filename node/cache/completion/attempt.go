package completion

import (
	"context"
	"fmt"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/listing"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// A completion is one attempt at the image of a pull.
type completion struct {
	deps          CompleterDeps
	pull          transfers.EnginePull
	makeSpace     func(ctx context.Context, need int64) error
	onProgress    func(int64)
	hasDownloaded bool
}

// complete gets the missing blobs of a manifest, unless a member has them all.
func (c *completion) complete(ctx context.Context, m image.Descriptor) error {
	p, ref := c.deps.Parts, c.pull.Ref
	holders, err := c.deps.Cache.Holders(ctx, []listing.ImageID{{Repository: ref.Repository(), Digest: m.Digest}})
	if err != nil || (len(holders.Of[0]) > 0 && !c.deps.Client.IsThisMachine(ctx, ref)) {
		return err
	}
	if err := c.obtainAll(ctx, p.MissingOf(ref, []image.Descriptor{m})); err != nil {
		return err
	}
	return c.obtainAll(ctx, p.missingOfPlatform(ref, m))
}

func (c *completion) obtainAll(ctx context.Context, missing []image.Descriptor) error {
	p, e, who := c.deps.Parts, c.pull, access.As(c.pull.Role)
	need := p.SpaceFor(missing)
	if err := c.makeSpace(ctx, need); err != nil {
		return err
	}
	c.hasDownloaded = c.hasDownloaded || need > 0
	release, err := c.prepareSpace(ctx, e.Root(), missing)
	if err != nil {
		return err
	}
	defer release()
	for _, blob := range missing {
		if !c.deps.Pulled.IsRecorded(e.Ref.Name(), e.Root()) {
			return nil
		}
		if c.deps.Client.IsKnownPrivate(e.Ref) && !c.deps.Client.HasCredentials(who, e.Ref) {
			err = c.deps.CopyBlob(ctx, e.Ref, blob, c.onProgress)
		} else if err = c.deps.CheckOpen(ctx, who, e.Ref.Name(), blob.Digest); err == nil {
			err = c.deps.Puller.Obtain(ctx, who, e.Ref.Name(), blob, c.onProgress)
		}
		if err != nil {
			return fmt.Errorf("getting %s: %w", blob.Digest, err)
		}
	}
	return nil
}

// prepareSpace frees space for the missing blobs of the image root, which is safe from eviction until release is called.
func (c *completion) prepareSpace(
	ctx context.Context, root digest.Digest, missing []image.Descriptor,
) (release func(), _ error) {
	lease := c.deps.Blobs.NewLease().AddImage(root)
	space := blobs.Want{Digest: digest.FromString("missing from " + root.String()), Size: c.deps.Parts.SpaceFor(missing)}
	unreserve, err := c.deps.Blobs.ReserveCached(ctx, space)
	if err != nil {
		lease.Release()
		return nil, api.SpaceError(err)
	}
	unreserve() // each download makes its own reservation
	return lease.Release, nil
}
