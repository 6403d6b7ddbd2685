package httpapi

import (
	"context"
	"fmt"
	"net/http"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
)

// Top ranks images by how well they ran on this machine, according to the journal. [api.Client] implements it.
type Top interface {
	Top(context.Context, api.TopRequest) (api.TopImages, error)
}

func (s *server) topRoutes(mux *router) {
	if s.Top == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/top", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.TopImages, error) {
			q := r.URL.Query()
			req := api.TopRequest{Image: typed.Word(q.Get("image"))}
			switch order := q.Get("order"); order {
			case "", "best":
			case "worst":
				req.Worst = true
			default:
				return api.TopImages{}, fmt.Errorf("%w: order must be best or worst, not %s", api.ErrBadRequest, order)
			}
			var err error
			if req.Limit, err = limitOf(q); err != nil {
				return api.TopImages{}, err
			}
			top, err := s.Top.Top(ctx, req)
			top.Images = orEmpty(top.Images)
			return top, err
		})
	})
}
