package node

import (
	"context"

	"github.com/dockchains/dockchain/node/exchange"
	"github.com/dockchains/dockchain/node/internal/release/images"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// registryAdapter implements registry.Exchange.
type registryAdapter struct {
	*exchange.Exchange
	publisher *images.Publisher
}

// Publish publishes a queued push. It leaves the deletion markers alone: the push has cleared the earlier ones, and a
// deletion since then must hold.
func (a registryAdapter) Publish(
	ctx context.Context, req images.PublishRequest, report func(transfers.Progress),
) (images.Published, error) {
	return a.publisher.Publish(ctx, req, report)
}
