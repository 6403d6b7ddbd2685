package httpapi

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

// Comparer compares images and generates rebuild scripts. [api.Client] implements it.
type Comparer interface {
	Diff(context.Context, api.DiffRequest, func(api.Progress)) (api.Diff, error)
	Rebuild(context.Context, api.RebuildRequest, func(api.Progress)) (api.Rebuild, error)
}

func (s *server) compareRoutes(mux *router) {
	if s.Comparer == nil {
		return
	}
	mux.HandleFunc("POST /api/v1/diff", func(w http.ResponseWriter, r *http.Request) {
		r, done := s.withClientResources(r)
		defer done()
		stream(s, w, r, s.Comparer.Diff)
	})
	mux.HandleFunc("POST /api/v1/rebuild", func(w http.ResponseWriter, r *http.Request) {
		r, done := s.withClientResources(r)
		defer done()
		stream(s, w, r, s.Comparer.Rebuild)
	})
}
