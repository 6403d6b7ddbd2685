package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/views"
)

func (x *Exchange) images() views.Images { return views.Images{Room: x.rooms} }

// Search asks the catalogue; it never waits for the network.
func (x *Exchange) Search(ctx context.Context, req authorlog.SearchRequest) ([]authorlog.Found, int, error) {
	return x.images().Search(ctx, req)
}

// Show describes one image whole, from what this node knows.
func (x *Exchange) Show(ctx context.Context, text string) (authorlog.Shown, error) {
	return x.images().Show(ctx, text)
}
