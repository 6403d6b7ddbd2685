package httpapi

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

// FullNames expands abbreviated image and author names. [api.Client] implements it.
type FullNames interface {
	FullImages(ctx context.Context, name string, look bool) ([]api.FullName, error)
	FullAuthors(ctx context.Context, name string) ([]api.FullName, error)
}

func (s *server) fullNamesRoutes(mux *router) {
	if s.FullNames == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/names", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.FullNamesResponseBody, error) {
			q := r.URL.Query()
			if q.Has("author") {
				names, err := s.FullNames.FullAuthors(ctx, q.Get("author"))
				return api.FullNamesResponseBody{Names: orEmpty(names)}, err
			}
			names, err := s.FullNames.FullImages(ctx, q.Get("ref"), q.Get("look") == "true")
			return api.FullNamesResponseBody{Names: orEmpty(names)}, err
		})
	})
}
