package httpapi

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/audiencerule"
)

// Shares seeds images from other registries to the network. [api.Client] implements it.
type Shares interface {
	Share(context.Context, api.ShareRequest, func(api.Progress)) (api.SharedImage, error)
	Shares(context.Context) ([]api.SharedImage, error)
	Unshare(ctx context.Context, name string) error
}

func (s *server) sharesRoutes(mux *router) {
	if s.Shares == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/shares", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.SharesResponseBody, error) {
			list, err := s.Shares.Shares(ctx)
			return api.SharesResponseBody{Shares: orEmpty(list)}, err
		})
	})
	mux.HandleFunc("POST /api/v1/shares", func(w http.ResponseWriter, r *http.Request) {
		stream(s, w, r, func(ctx context.Context, req api.ShareRequest, progress func(api.Progress)) (api.SharedImage, error) {
			if err := s.guardAudience(w, r, audiencerule.Offer{Shares: []string{req.Name}}); err != nil {
				return api.SharedImage{}, err
			}
			return s.Shares.Share(ctx, req, progress)
		})
	})
	mux.HandleFunc("DELETE /api/v1/shares", func(w http.ResponseWriter, r *http.Request) {
		respondEmpty(w, s.Shares.Unshare(r.Context(), r.URL.Query().Get("name")))
	})
}
