package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/internal/retention"
)

// Kinds of what fills the disk besides images.
const (
	KindUnfinished = retention.KindUnfinished
	KindDatabase   = retention.KindDatabase
)

// ListImages lists the images that are here, the largest first, and what fills the blob store.
func (x *Exchange) ListImages(ctx context.Context, req ImagesRequest) (ImagesHere, error) {
	return x.services().Collector.Images(ctx, req)
}
