package httpapi

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

// MemberImages finds the images that could be lost if a member leaves a private network. [api.Client] implements it.
type MemberImages interface {
	MissingImages(ctx context.Context, network, member string) ([]api.MissingImage, error)
}

const missingImagesRoute = "GET /api/v1/networks/{name}/members/{member}/missing"

func (s *server) memberImagesRoutes(mux *router) {
	if s.MemberImages == nil {
		return
	}
	mux.HandleFunc(missingImagesRoute, func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.MissingImagesResponseBody, error) {
			all, err := s.MemberImages.MissingImages(ctx, r.PathValue("name"), r.PathValue("member"))
			return api.MissingImagesResponseBody{Images: orEmpty(all)}, err
		})
	})
}
