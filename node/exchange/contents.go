package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/internal/images"
)

// From contents.
type (
	Contents        = images.Contents
	ContentsRequest = images.ContentsRequest
)

// Contents tells what an image is made of, which need not be here.
func (x *Exchange) Contents(ctx context.Context, req ContentsRequest) (Contents, error) {
	return x.services().ContentsReader.Read(ctx, req)
}

// Look asks others for an image that this node has not heard of.
func (x *Exchange) Look(ctx context.Context, target string) error {
	return x.services().ContentsReader.Discover(ctx, target)
}
