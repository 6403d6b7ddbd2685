package httpapi

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
)

// Comparer compares images and generates rebuild scripts. [api.Client] implements it.
type Comparer interface {
	Diff(context.Context, api.DiffRequest, func(api.Progress)) (api.Diff, error)
	Rebuild(context.Context, api.RebuildRequest, func(api.Progress)) (api.Rebuild, error)
}

// Comparer adds the routes that compare and rebuild images.
func (m *Mux) Comparer(c Comparer) {
	handleStream(m.lending, api.RouteDiff, c.Diff)
	handleStream(m.lending, api.RouteRebuild, c.Rebuild)
}
