package httpapi

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/api"
)

// Trust manages the user's trusted people and signature rules. [api.Client] implements it.
type Trust interface {
	Trusted(context.Context) (api.TrustStatus, error)
	TrustText(context.Context) ([]byte, error)
	Trust(context.Context, api.TrustRequest) (api.TrustStatus, error)
	Distrust(ctx context.Context, name string, keys ...string) (api.TrustStatus, error)
	Require(context.Context, api.TrustRule) (api.TrustStatus, error)
	Unrequire(ctx context.Context, images string) (api.TrustStatus, error)
	UnrequireAs(ctx context.Context, images, role string) (api.TrustStatus, error)
}

func (s *server) trustRoutes(mux *router) {
	if s.Trust == nil {
		return
	}
	mux.HandleFunc("GET /api/v1/trust", func(w http.ResponseWriter, r *http.Request) { respond(w, r, s.Trust.Trusted) })
	mux.HandleFunc("GET /api/v1/trust/file", func(w http.ResponseWriter, r *http.Request) {
		text, err := s.Trust.TrustText(r.Context())
		if err != nil {
			writeError(w, err)
			return
		}
		w.Header().Set("Content-Type", "application/toml")
		_, _ = w.Write(text) // fails only if the client has disconnected
	})
	mux.HandleFunc("POST /api/v1/trust/people", func(w http.ResponseWriter, r *http.Request) { handleJSON(w, r, s.Trust.Trust) })
	mux.HandleFunc("DELETE /api/v1/trust/people/{name}", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.TrustStatus, error) {
			return s.Trust.Distrust(ctx, r.PathValue("name"), r.URL.Query()["key"]...)
		})
	})
	mux.HandleFunc("POST /api/v1/trust/rules", func(w http.ResponseWriter, r *http.Request) { handleJSON(w, r, s.Trust.Require) })
	mux.HandleFunc("DELETE /api/v1/trust/rules", func(w http.ResponseWriter, r *http.Request) {
		respond(w, r, func(ctx context.Context) (api.TrustStatus, error) {
			images, role := r.URL.Query().Get("images"), r.URL.Query().Get("as")
			if role == "" {
				return s.Trust.Unrequire(ctx, images)
			}
			return s.Trust.UnrequireAs(ctx, images, role)
		})
	})
}
