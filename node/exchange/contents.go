package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/release/fetch"
)

// Request and result types for describing an image's layers and configuration.
type (
	Contents        = fetch.Contents
	ContentsRequest = fetch.ContentsRequest
)

// Contents describes the contents of an image, which need not be local.
func (x *Exchange) Contents(ctx context.Context, req ContentsRequest) (Contents, error) {
	return x.services().Images.Contents(ctx, req)
}

// Look queries peers for an image that this node does not know yet.
func (x *Exchange) Look(ctx context.Context, target string) error {
	return x.services().ContentsReader.Discover(ctx, target)
}
