package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/internal/authorlog"
)

// Search returns a page of matching images from the local index, and the total number of matches. It never waits for
// the network.
func (x *Exchange) Search(ctx context.Context, req authorlog.SearchRequest) ([]authorlog.Found, int, error) {
	return x.services().Images.Search(ctx, req)
}

// Show returns the details of the image that text names, using only local data.
func (x *Exchange) Show(ctx context.Context, text string) (authorlog.Shown, error) {
	return x.services().Images.Show(ctx, text)
}
