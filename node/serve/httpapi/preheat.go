package httpapi

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

// Preheating prefetches images on the nodes of the site, and waits until they finish. [api.Client] implements it.
type Preheating interface {
	Preheat(context.Context, api.PreheatRequest, func(api.Progress)) ([]api.Preheated, error)
}

func (s *server) preheatRoutes(mux *router) {
	if s.Preheating == nil {
		return
	}
	mux.HandleFunc("POST /api/v1/preheat", func(w http.ResponseWriter, r *http.Request) {
		stream(s, w, r, func(ctx context.Context, req api.PreheatRequest, progress func(api.Progress)) (api.PreheatResponseBody, error) {
			all, err := s.Preheating.Preheat(ctx, req, progress)
			return api.PreheatResponseBody{Members: orEmpty(all)}, err
		})
	})
}
