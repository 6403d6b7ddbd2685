package api

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/internal/overview"
)

// Overview describes the cache of one node or of its site.
type Overview = overview.Overview

func (s *server) overviewRoutes(mux *router) {
	if s.Overview == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/overview", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (Overview, error) {
			wholeSite, err := s.isSiteRequest(r.URL.Query())
			if err != nil {
				return Overview{}, err
			}
			return s.Overview(ctx, wholeSite)
		})
	})
}
