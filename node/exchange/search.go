package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/author/authorlog"
)

// Search returns a page of matching images from the local index, and the total number of matches. It never waits for
// the network.
func (x *Exchange) Search(ctx context.Context, req authorlog.SearchRequest) ([]authorlog.Found, int, error) {
	page, err := x.services().Actions.Images.SearchPage(ctx, req)
	return page.Results, page.Total, err
}

// Show returns the details of the image that text names. It fetches the author's log if the node has left it out.
func (x *Exchange) Show(ctx context.Context, text string) (authorlog.Shown, error) {
	return x.services().Actions.Images.Show(ctx, text)
}
