package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/cache/share"
)

// Types for the images from other registries that this node seeds to peers.
type (
	ShareRequest = share.ShareRequest
	SharedImage  = share.Shared
)

// Share shares an image of another registry with everyone, and records its tag's current digest in this author's
// log.
func (x *Exchange) Share(ctx context.Context, req ShareRequest, report func(Progress)) (SharedImage, error) {
	return x.services().Sharer.Share(ctx, req, report)
}

// Shares lists the images from other registries that this node seeds to peers.
func (x *Exchange) Shares(ctx context.Context) ([]SharedImage, error) {
	return x.services().Sharer.Shares(ctx)
}

// Unshare stops seeding the named image from another registry. The log entries that announced the image remain.
func (x *Exchange) Unshare(ctx context.Context, name string) error {
	return x.services().Sharer.Unshare(ctx, name)
}
