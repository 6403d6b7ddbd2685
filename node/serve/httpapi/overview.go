package httpapi

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

func (s *server) overviewRoutes(mux *router) {
	if s.Forecast != nil {
		mux.HandleFunc("POST /api/v1/outage", func(w http.ResponseWriter, r *http.Request) { handleJSON(w, r, s.Forecast) })
	}
	if s.Overview == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/overview", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.Overview, error) {
			wholeSite, err := s.isSiteRequest(r.URL.Query())
			if err != nil {
				return api.Overview{}, err
			}
			return s.Overview(ctx, wholeSite)
		})
	})
}
