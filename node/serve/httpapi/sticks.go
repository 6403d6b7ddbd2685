package httpapi

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

// sticks serves /api/v1/sticks.
type sticks interface {
	Export(context.Context, api.StickExportRequest, func(api.Progress)) (api.StickResult, error)
	Import(context.Context, api.StickImportRequest, func(api.Progress)) (api.StickResult, error)
}

func (s *server) sticksRoutes(mux *router) {
	if s.Sticks == nil {
		return
	}
	mux.HandleFunc("POST /api/v1/sticks/export", func(w http.ResponseWriter, r *http.Request) {
		r, done := s.withClientResources(r)
		defer done()
		stream(s, w, r, s.Sticks.Export)
	})
	mux.HandleFunc("POST /api/v1/sticks/import", func(w http.ResponseWriter, r *http.Request) {
		r, done := s.withClientResources(r)
		defer done()
		stream(s, w, r, s.Sticks.Import)
	})
}
