package api

import (
	"context"
	"net/http"
	"net/url"

	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// RegistryFigures holds the pull statistics of one registry, for one day or for all requested days. [Client.Savings]
// and [Client.SiteFigures] return it.
//
// See [transfers.RegistryFigures] for its fields.
type RegistryFigures = transfers.RegistryFigures

// FiguresRequest selects the days of the pull statistics that [Client.Savings] and [Client.SiteFigures] return. The
// zero value selects the last 30 days. Set From and To for other days, and Daily to get one row for each registry and
// day.
//
// See [transfers.FiguresRequest] for its fields.
type FiguresRequest = transfers.FiguresRequest

// PullFigures holds the pull statistics in a [RegistryFigures], including the traffic saved at upstream registries.
type PullFigures = transfers.PullFigures

type SavingsResponseBody struct {
	Registries []RegistryFigures `json:"registries"`
	// Silent lists the members whose figures are missing.
	Silent []SiteMember `json:"silent,omitempty"`
	Missed int          `json:"missed,omitempty"` // their number
}

func savingsQuery(req FiguresRequest) url.Values {
	q := url.Values{}
	for name, value := range map[string]string{"from": req.From, "to": req.To} {
		if value != "" {
			q.Set(name, value)
		}
	}
	if req.Daily {
		q.Set("daily", "true")
	}
	return q
}

// Savings returns pull statistics by upstream registry.
func (c *Client) Savings(ctx context.Context, req FiguresRequest) ([]RegistryFigures, error) {
	var res SavingsResponseBody
	err := c.call(ctx, http.MethodGet, "stats/registries?"+savingsQuery(req).Encode(), nil, &res)
	return res.Registries, err
}
