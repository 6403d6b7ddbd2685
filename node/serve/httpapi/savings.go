package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"github.com/dockchains/dockchain/node/api"
)

// Savings reports pull statistics by upstream registry and day. [api.Client] implements it.
type Savings interface {
	Savings(context.Context, api.FiguresRequest) ([]api.RegistryFigures, error)
}

func (s *server) savingsRoutes(mux *router) {
	if s.Savings == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/stats/registries", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.SavingsResponseBody, error) {
			req, err := savingsRequest(r.URL.Query())
			if err != nil {
				return api.SavingsResponseBody{}, err
			}
			site, err := s.isSiteRequest(r.URL.Query())
			if err != nil {
				return api.SavingsResponseBody{}, err
			}
			if site {
				list, silent, err := s.Site.SiteFigures(ctx, req)
				return api.SavingsResponseBody{Registries: orEmpty(list), Silent: silent, Missed: len(silent)}, err
			}
			list, err := s.Savings.Savings(ctx, req)
			return api.SavingsResponseBody{Registries: orEmpty(list)}, err
		})
	})
}

func savingsRequest(q url.Values) (api.FiguresRequest, error) {
	req := api.FiguresRequest{From: q.Get("from"), To: q.Get("to")}
	if daily := q.Get("daily"); daily != "" {
		var err error
		if req.Daily, err = strconv.ParseBool(daily); err != nil {
			return req, fmt.Errorf("%w: daily must be true or false: %q", api.ErrBadRequest, daily)
		}
	}
	return req, nil
}
