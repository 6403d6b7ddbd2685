package httpapi

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/audiencerule"
)

// Shares seeds images from other registries to the network. [api.Client] implements it.
type Shares interface {
	Share(context.Context, api.ShareRequest, func(api.Progress)) (api.SharedImage, error)
	Shares(context.Context) ([]api.SharedImage, error)
	Unshare(ctx context.Context, name string) error
}

// Shares adds the routes for shared images. An image is shared only if audience allows it.
func (m *Mux) Shares(shares Shares, audience Audience) {
	handleNoInput(m, api.RouteShares, func(ctx context.Context) (api.SharesResponseBody, error) {
		list, err := shares.Shares(ctx)
		return api.SharesResponseBody{Shares: orEmpty(list)}, err
	})
	handleOffer(m.routes, api.RouteShare, shares.Share, audience, func(req api.ShareRequest) audiencerule.Offer {
		return audiencerule.Offer{Shares: []string{req.Name}}
	})
	handleNoResult(m, api.RouteUnshare, func(ctx context.Context, p api.UnshareParams) error {
		return shares.Unshare(ctx, p.Name)
	})
}
