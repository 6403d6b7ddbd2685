package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/internal/images"
)

// The contents of an image.
type (
	Contents        = images.Contents
	ContentsRequest = images.ContentsRequest
)

// Contents describes the contents of an image, which need not be local.
func (x *Exchange) Contents(ctx context.Context, req ContentsRequest) (Contents, error) {
	return x.services().ContentsReader.Read(ctx, req)
}

// Look asks others for an image that this node has not heard of.
func (x *Exchange) Look(ctx context.Context, target string) error {
	return x.services().ContentsReader.Discover(ctx, target)
}
