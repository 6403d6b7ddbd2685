package httpapi

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
)

// Preheating prefetches images on the nodes of the site, and waits until they finish. [api.Client] implements it.
type Preheating interface {
	Preheat(context.Context, api.PreheatRequest, func(api.Progress)) ([]api.Preheated, error)
}

// Preheating adds the route that prefetches images.
func (m *Mux) Preheating(p Preheating) {
	handleStream(m.routes, api.RoutePreheat,
		func(ctx context.Context, req api.PreheatRequest, report func(api.Progress)) (api.PreheatResponseBody, error) {
			all, err := p.Preheat(ctx, req, report)
			return api.PreheatResponseBody{Members: orEmpty(all)}, err
		})
}
