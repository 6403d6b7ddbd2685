package node

import (
	"context"

	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/exchange"
	"github.com/dockchains/dockchain/node/query/imagesearch"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
)

// backend implements [api.Backend]. It adds the methods that only the HTTP API has. It overrides none, so that the Go
// API and the HTTP API behave alike: steps that both need belong in package actions.
type backend struct {
	*exchange.Exchange
	node *Node
}

// SearchPage is Search, and also reports whether the results are complete.
func (b backend) SearchPage(ctx context.Context, req authorlog.SearchRequest) (imagesearch.SearchPage, error) {
	return b.node.services.Actions.Images.SearchPage(ctx, req)
}

// UnrequireAs removes the signature rule for the given image pattern and role.
func (b backend) UnrequireAs(ctx context.Context, images, role string) (trustpolicy.TrustStatus, error) {
	return b.node.services.Approver.UnrequireAs(ctx, images, role)
}
