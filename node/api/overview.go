package api

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/query/overview"
)

// Overview describes one node, or the cache of its site.
type Overview = overview.Overview

// ForecastRequest selects the images of a [Forecast]. Set Images to their names. The zero value selects those that the
// site used in the last week.
//
// See [overview.ForecastRequest] for its fields.
type ForecastRequest = overview.ForecastRequest

// Forecast is the result of [Client.Forecast]. It says which images all members of a site could still pull if their
// registries were down.
//
// See [overview.Forecast] for its fields.
type Forecast = overview.Forecast

// Forecast returns the forecast for the node and its site. It contacts no registry.
func (c *Client) Forecast(ctx context.Context, req ForecastRequest) (Forecast, error) {
	var res Forecast
	err := c.call(ctx, http.MethodPost, "outage", req, &res)
	return res, err
}
