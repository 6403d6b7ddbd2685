package httpapi

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

func (s *server) cacheDetailsRoutes(mux *router) {
	if s.CacheDetails == nil {
		return
	}
	mux.HandleFunc("POST /api/v1/cache/details", func(w http.ResponseWriter, r *http.Request) {
		handleJSON(w, r, func(ctx context.Context, req api.CacheDetailsRequestBody) (api.CacheDetailsResponseBody, error) {
			all, err := s.CacheDetails(ctx, req.Images)
			return api.CacheDetailsResponseBody{Details: orEmpty(all)}, err
		})
	})
}
