package httpapi

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/internal/markdown"
	"github.com/dockchains/dockchain/node/api"
)

// Readmes looks up the READMEs of images. [api.Client] implements it.
type Readmes interface {
	Readme(ctx context.Context, target string) (api.Readme, error)
}

func (s *server) readmesRoutes(mux *router) {
	if s.Readmes == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/readme", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.ReadmeResponseBody, error) {
			readme, err := s.Readmes.Readme(ctx, r.URL.Query().Get("ref"))
			if err != nil {
				return api.ReadmeResponseBody{}, err
			}
			return api.ReadmeResponseBody{Readme: readme, Nodes: orEmpty(markdown.Parse(readme.Text))}, nil
		})
	})
}
