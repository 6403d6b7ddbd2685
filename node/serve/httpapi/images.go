package httpapi

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

// Stock lists the local images and their disk usage. [api.Client] implements it.
type Stock interface {
	Images(context.Context, api.ImagesRequest) (api.ImagesHere, error)
}

// Remover removes images from the node's disk. [api.Client] implements it.
type Remover interface {
	Remove(context.Context, api.RemoveRequest) (api.RemovedImage, error)
}

func (s *server) removeRoutes(mux *router) {
	if s.Remover == nil {
		return
	}
	mux.HandleFunc("DELETE /api/v1/images", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.RemovedImage, error) {
			q := r.URL.Query()
			if q.Has("preview") {
				return s.Remover.Remove(ctx, api.RemoveRequest{Image: q.Get("preview"), DryRun: true})
			}
			return s.Remover.Remove(ctx, api.RemoveRequest{Image: q.Get("image"), Yes: q.Get("yes") == "true"})
		})
	})
}

func (s *server) imageRoutes(mux *router) {
	if s.Stock == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/images", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.ImagesHere, error) {
			q, err := searchRequest(r.URL.Query())
			if err != nil {
				return api.ImagesHere{}, err
			}
			return s.Stock.Images(ctx, api.ImagesRequest{Kind: r.URL.Query().Get("kind"), Limit: q.Limit, Offset: q.Offset})
		})
	})
}
