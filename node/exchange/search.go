package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/internal/authorlog"
)

// Search searches the local catalog. It never waits for the network.
func (x *Exchange) Search(ctx context.Context, req authorlog.SearchRequest) ([]authorlog.Found, int, error) {
	return x.services().Images.Search(ctx, req)
}

// Show returns the details of one image, using only local data.
func (x *Exchange) Show(ctx context.Context, text string) (authorlog.Shown, error) {
	return x.services().Images.Show(ctx, text)
}
