package node

import (
	"context"

	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/multinet"
	"github.com/dockchains/dockchain/node/internal/views"
)

// SearchPage returns the images that match req, each with its number of discussion threads.
func (b backend) SearchPage(ctx context.Context, req authorlog.SearchRequest) (views.SearchPage, error) {
	page, err := b.node.services.Images.SearchPage(ctx, req)
	for i, f := range page.Results {
		if len(f.Via) == 0 {
			b.countTalk(&page.Results[i])
		}
	}
	return page, err
}

// namesPrivate reports whether a search term may refer to a private network other than n's.
func (n *Node) namesPrivate(ctx context.Context, terms []string) bool {
	all := n.first().secondaries
	networks, err := all.networks(all.node)
	return err != nil || multinet.NamesPrivate(ctx, networks, n.localName(), terms)
}
