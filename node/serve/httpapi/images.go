package httpapi

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
)

// Stock lists the local images and their disk usage. [api.Client] implements it.
type Stock interface {
	Images(context.Context, api.ImagesRequest) (api.ImagesHere, error)
}

// Stock adds the route that lists the local images.
func (m *Mux) Stock(stock Stock) { handle(m, api.RouteImages, stock.Images) }

// CacheDetails adds the route that describes cached images.
func (m *Mux) CacheDetails(details func(ctx context.Context, names []string) ([]api.CacheDetails, error)) {
	handle(m, api.RouteCacheDetails,
		func(ctx context.Context, req api.CacheDetailsRequestBody) (api.CacheDetailsResponseBody, error) {
			all, err := details(ctx, req.Images)
			return api.CacheDetailsResponseBody{Details: orEmpty(all)}, err
		})
}
