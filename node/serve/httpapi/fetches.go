package httpapi

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

func (s *server) fetchesRoutes(mux *router) {
	if s.Fetches == nil {
		return
	}
	mux.HandleFunc("POST /api/v1/fetches", func(w http.ResponseWriter, r *http.Request) { handleJSON(w, r, s.Fetches.AskFetch) })
	mux.HandleFunc("GET /api/v1/fetches", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.FetchesResponseBody, error) {
			list, err := s.Fetches.Fetches(ctx)
			return api.FetchesResponseBody{Fetches: orEmpty(list)}, err
		})
	})
	mux.HandleFunc("DELETE /api/v1/fetches/{id}", func(w http.ResponseWriter, r *http.Request) {
		respondEmpty(w, s.Fetches.StopFetch(r.Context(), r.PathValue("id")))
	})
}
