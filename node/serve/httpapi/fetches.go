package httpapi

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
)

// Fetch adds the route that fetches an image while the client waits.
func (m *Mux) Fetch(fetch streamFunc[api.FetchRequest, api.Fetched]) {
	handleStream(m.lending, api.RouteFetch, fetch)
}

// Fetches adds the routes for background fetches.
func (m *Mux) Fetches(fetches api.Fetches) {
	handle(m, api.RouteAskFetch, fetches.AskFetch)
	handleNoInput(m, api.RouteFetches, func(ctx context.Context) (api.FetchesResponseBody, error) {
		list, err := fetches.Fetches(ctx)
		return api.FetchesResponseBody{Fetches: orEmpty(list)}, err
	})
	handleNoResult(m, api.RouteStopFetch, func(ctx context.Context, p api.IDParams) error {
		return fetches.StopFetch(ctx, p.ID)
	})
}
