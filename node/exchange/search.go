package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/internal/authorlog"
)

// Search asks the catalogue; it never waits for the network.
func (x *Exchange) Search(ctx context.Context, req authorlog.SearchRequest) ([]authorlog.Found, int, error) {
	return x.services().Images.Search(ctx, req)
}

// Show describes one image whole, from what this node knows.
func (x *Exchange) Show(ctx context.Context, text string) (authorlog.Shown, error) {
	return x.services().Images.Show(ctx, text)
}
