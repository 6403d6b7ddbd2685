package node

import (
	"context"

	"github.com/dockchains/dockchain/node/exchange"
	"github.com/dockchains/dockchain/node/internal/release/publish"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// registryAdapter implements registry.Exchange.
type registryAdapter struct {
	*exchange.Exchange
	publisher *publish.Publisher
}

// Publish publishes a queued push. It leaves the deletion markers alone: the push has cleared the earlier ones, and a
// deletion since then must hold.
func (a registryAdapter) Publish(
	ctx context.Context, req publish.PublishRequest, report func(transfers.Progress),
) (publish.Published, error) {
	return a.publisher.Publish(ctx, req, report)
}
