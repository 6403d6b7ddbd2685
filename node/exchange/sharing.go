package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/internal/mirror"
)

// Images of other registries that this node shares.
type (
	ShareRequest = mirror.ShareRequest
	SharedImage  = mirror.Shared
)

// Share gives an image of another registry to everybody, and says in this author's log what its
// tag is today.
func (x *Exchange) Share(ctx context.Context, req ShareRequest, report func(Progress)) (SharedImage, error) {
	return x.services().Sharer.Share(ctx, req, report)
}

// Shares lists what this node shares.
func (x *Exchange) Shares(ctx context.Context) ([]SharedImage, error) {
	return x.services().Sharer.Shares(ctx)
}

// Unshare ends that an image is given to others. What was signed stays.
func (x *Exchange) Unshare(ctx context.Context, name string) error {
	return x.services().Sharer.Unshare(ctx, name)
}
