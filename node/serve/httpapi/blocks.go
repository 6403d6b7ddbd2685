package httpapi

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

// Blocks manages the blocklist of images, repositories and authors. [api.Client] implements it.
type Blocks interface {
	Blocks(context.Context) ([]api.Block, error)
	Block(context.Context, api.BlockRequest) (api.Block, error)
	Unblock(ctx context.Context, target string) (api.Block, error)
}

func (s *server) blocksRoutes(mux *router) {
	if s.Blocks == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/blocks", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.BlocksResponseBody, error) {
			all, err := s.Blocks.Blocks(ctx)
			return api.BlocksResponseBody{Blocks: orEmpty(all)}, err
		})
	})
	mux.HandleFunc("PUT /api/v1/blocks", func(w http.ResponseWriter, r *http.Request) { handleJSON(w, r, s.Blocks.Block) })
	mux.HandleFunc("DELETE /api/v1/blocks", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.Block, error) {
			return s.Blocks.Unblock(ctx, r.URL.Query().Get("target"))
		})
	})
}
