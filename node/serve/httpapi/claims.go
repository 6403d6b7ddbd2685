package httpapi

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

// Claims manages the names, such as domains, that the node's author claims. [api.Client] implements it.
type Claims interface {
	Claims(context.Context) ([]api.OwnClaim, error)
	CheckClaim(ctx context.Context, name string) ([]api.OwnClaim, error)
	Claim(context.Context, api.ClaimRequest) (api.Claimed, error)
	EndClaim(context.Context, api.ClaimRequest) (api.Said, error)
}

func (s *server) claimsRoutes(mux *router) {
	if s.Claims == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/author/claims", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.ClaimsResponseBody, error) {
			if name := r.URL.Query().Get("check"); name != "" {
				all, err := s.Claims.CheckClaim(ctx, name)
				return api.ClaimsResponseBody{Claims: orEmpty(all)}, err
			}
			all, err := s.Claims.Claims(ctx)
			return api.ClaimsResponseBody{Claims: orEmpty(all)}, err
		})
	})
	mux.HandleFunc("POST /api/v1/author/claims", func(w http.ResponseWriter, r *http.Request) { handleJSON(w, r, s.Claims.Claim) })
	mux.HandleFunc("DELETE /api/v1/author/claims/{name...}", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.Said, error) {
			return s.Claims.EndClaim(ctx, api.ClaimRequest{Name: r.PathValue("name"), Way: wayOf(r)})
		})
	})
}
