package httpapi

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
)

type overviewReader interface {
	Overview(ctx context.Context, wholeSite bool) (api.Overview, error)
	Forecast(context.Context, api.ForecastRequest) (api.Forecast, error)
}

// Overview adds the routes that sum up the node, and forecast an outage.
func (m *Mux) Overview(reader overviewReader) {
	handle(m, api.RouteOverview, func(ctx context.Context, p api.OverviewParams) (api.Overview, error) {
		return reader.Overview(ctx, p.Site)
	})
	handle(m, api.RouteForecast, reader.Forecast)
}
