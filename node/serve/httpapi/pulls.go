package httpapi

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
)

type pullList interface {
	Pulls(context.Context, api.PullsRequest) ([]api.PullRecord, error)
}

// Pulls adds the route that lists the pulls through this node, or through its site.
func (m *Mux) Pulls(pulls pullList, site SiteView) {
	handle(m, api.RoutePulls, func(ctx context.Context, p api.PullsParams) (api.PullsResponseBody, error) {
		if p.Site {
			list, silent, err := site.SitePulls(ctx, p.PullsRequest)
			return api.PullsResponseBody{Pulls: orEmpty(list), Silent: silent, Missed: len(silent)}, err
		}
		list, err := pulls.Pulls(ctx, p.PullsRequest)
		return api.PullsResponseBody{Pulls: orEmpty(list)}, err
	})
}
