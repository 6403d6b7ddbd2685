package api

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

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

// Savings reports pull statistics by upstream registry and day. [Client] implements it.
type Savings interface {
	Savings(context.Context, FiguresRequest) ([]RegistryFigures, error)
}

type savingsResponse struct {
	Registries []RegistryFigures `json:"registries"`
	// Silent lists the members whose figures are missing.
	Silent []SiteMember `json:"silent,omitempty"`
	Missed int          `json:"missed,omitempty"` // their number
}

func (s *server) savingsRoutes(mux *router) {
	if s.Savings == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/stats/registries", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (savingsResponse, error) {
			req, err := savingsRequest(r.URL.Query())
			if err != nil {
				return savingsResponse{}, err
			}
			site, err := s.isSiteRequest(r.URL.Query())
			if err != nil {
				return savingsResponse{}, err
			}
			if site {
				list, silent, err := s.Site.SiteFigures(ctx, req)
				return savingsResponse{orEmpty(list), silent, len(silent)}, err
			}
			list, err := s.Savings.Savings(ctx, req)
			return savingsResponse{Registries: orEmpty(list)}, err
		})
	})
}

func savingsRequest(q url.Values) (FiguresRequest, error) {
	req := FiguresRequest{From: q.Get("from"), To: q.Get("to")}
	if daily := q.Get("daily"); daily != "" {
		var err error
		if req.Daily, err = strconv.ParseBool(daily); err != nil {
			return req, fmt.Errorf("%w: daily must be true or false: %q", ErrBadRequest, daily)
		}
	}
	return req, nil
}

var _ Savings = (*Client)(nil)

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
	var res savingsResponse
	err := c.call(ctx, http.MethodGet, "stats/registries?"+savingsQuery(req).Encode(), nil, &res)
	return res.Registries, err
}
